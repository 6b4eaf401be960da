/** The attributes of an XML element, by their names as written. */
export type Attributes = Readonly<Record<string, string | undefined>>;

/**
 * Callbacks for XML elements, whose names are given without a prefix. `text` is the text between the previous
 * tag and the closing tag.
 */
export interface Visitor {
  open?(name: string, attributes: Attributes, parent: string | undefined): void;
  close?(name: string, text: string, parent: string | undefined): void;
}
