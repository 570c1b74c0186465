import { overheadBytes } from "./checked-field.ts";
import { encodeField, encodeInteger } from "./header-encoder.ts";
import { staticFields } from "./static-fields.ts";

/** The default table size of a server (RFC 9113 §6.5.2). */
const tableMaxBytes = 4096;

/**
 * Encodes the header blocks of requests on one connection. Fields that every request has are added to the server's
 * dynamic table once. Later requests refer to them with one byte (RFC 7541 §2.3.2).
 */
export class RequestBlocks {
  readonly #fields: Readonly<Record<string, string>>;
  /** The fields in the server's table, with their ordinal number. Fields are never evicted. */
  readonly #kept = new Map<string, number>();
  #keptBytes = 0;
  /**
   * For each path, the encoded fields that all its requests have. They are valid until a field is added to the table.
   */
  readonly #beginnings = new Map<string, { readonly text: string; readonly kept: number }>();
  #usesTable = true;
  #isTableSizeDue = false;

  /** `fields` are the fields of every request. Pseudo-header fields come first. */
  constructor(fields: Readonly<Record<string, string>>) {
    this.#fields = fields;
  }

  /** If the server's table is smaller than the default, it is not used. The server must be informed (RFC 7541 §4.2). */
  limitTable(sizeBytes: number): void {
    if (sizeBytes >= tableMaxBytes || !this.#usesTable) return;
    this.#usesTable = false;
    this.#isTableSizeDue = true;
    this.#kept.clear();
    this.#beginnings.clear();
  }

  /** `own` contains the header fields that only this request has. */
  encode(path: string, own: Readonly<Record<string, string | undefined>>): Buffer {
    let block = this.#beginning(path);
    if (this.#isTableSizeDue) block = ` ${block}`;
    this.#isTableSizeDue = false;
    for (const name of Object.keys(own)) {
      const value = own[name];
      if (value !== undefined) block += encodeField(name, value);
    }
    return Buffer.from(block, "latin1");
  }

  #beginning(path: string): string {
    const known = this.#beginnings.get(path);
    if (known?.kept === this.#kept.size) return known.text;
    const keptBefore = this.#kept.size;
    let text = this.#encode(":path", path);
    for (const [name, value] of Object.entries(this.#fields)) text += this.#encode(name, value);
    if (this.#kept.size === keptBefore) this.#beginnings.set(path, { text, kept: keptBefore });
    return text;
  }

  #encode(name: string, value: string): string {
    const key = `${name}\n${value}`;
    const ordinal = this.#kept.get(key);
    if (ordinal !== undefined) {
      return encodeInteger(staticFields.length + 1 + this.#kept.size - ordinal, 7, 0x80);
    }
    const sizeBytes = name.length + value.length + overheadBytes;
    const fits = this.#usesTable && this.#keptBytes + sizeBytes <= tableMaxBytes;
    const text = encodeField(name, value, fits);
    const isKept = (text.charCodeAt(0) & 0xc0) === 0x40;
    if (isKept) {
      this.#kept.set(key, this.#kept.size + 1);
      this.#keptBytes += sizeBytes;
    }
    return text;
  }
}
