/** Returns an epoch's number as the names of files and folders have it. */
export const epochName = (epoch: number): string => String(epoch).padStart(6, '0');

/** Returns the epoch after which a folder is named, or null if it has another name. */
export const epochOfName = (name: string): number | null =>
  /^(\d{6}|[1-9]\d{6,14})$/.test(name) ? Number(name) : null;
