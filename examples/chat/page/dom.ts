/** The element with this id. */
export function byId<T extends HTMLElement = HTMLElement>(id: string): T {
  return document.getElementById(id) as T;
}

/**
 * Makes a list show these items. The element of an item is a copy of the template, and stays as long as the item does,
 * so the focus and the selection of text stay too.
 */
export function showList<T>(
  list: HTMLElement,
  templateId: string,
  items: readonly T[],
  keyOf: (item: T) => string,
  show: (item: T, part: (selector: string) => HTMLElement) => void,
): void {
  const present = new Map([...list.children].map((child) => [(child as HTMLElement).dataset.key, child]));
  const focused = document.activeElement;
  for (const [at, item] of items.entries()) {
    const key = keyOf(item);
    const element = present.get(key) ?? copyOf(templateId);
    present.delete(key);
    (element as HTMLElement).dataset.key = key;
    show(item, (selector) => element.querySelector(selector) as HTMLElement);
    if (list.children[at] !== element) list.insertBefore(element, list.children[at] ?? null);
  }
  for (const gone of present.values()) gone.remove();
  if (focused instanceof HTMLElement && focused !== document.activeElement) focused.focus();
}

function copyOf(templateId: string): Element {
  return byId<HTMLTemplateElement>(templateId).content.firstElementChild!.cloneNode(true) as Element;
}

/** Keeps the lowest visible line in view when the element gets shorter, as for the keyboard of a phone. */
export function keepBottomInView(scroller: HTMLElement): void {
  let height = 0;
  new ResizeObserver(() => {
    if (scroller.clientHeight < height) scroller.scrollTop += height - scroller.clientHeight;
    height = scroller.clientHeight;
  }).observe(scroller);
}

/** The time of today, or the date of another day. */
export function timeText(date: Date): string {
  const isToday = date.toDateString() === new Date().toDateString();
  return date.toLocaleString([], isToday ? { timeStyle: "short" } : { dateStyle: "medium" });
}
