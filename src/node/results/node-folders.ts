/** The folders in which a node keeps its results. */
export interface NodeFolders {
  /** The folder that has a subfolder for each epoch. */
  readonly results: string;
  /** The state folder, which has their rows and breaks. */
  readonly directory: string;
}
