/**
 * Stands in for strings, and counts how often their order is compared. `<` calls `valueOf` on both of its objects, which
 * it does not do for strings. Equal texts get the same object, so sets and maps work as with strings.
 */
export class CountedTexts {
  readonly #objects = new Map<string, unknown>();
  #operands = 0;

  get comparisons(): number {
    return this.#operands / 2;
  }

  of(text: string): string {
    if (!this.#objects.has(text)) {
      const read = (): string => {
        this.#operands++;
        return text;
      };
      this.#objects.set(text, { valueOf: read });
    }
    return this.#objects.get(text) as string;
  }
}
