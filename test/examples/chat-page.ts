import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { onTestFinished } from "vitest";

export const password = "correct horse battery";

/** The web page of examples/chat, as a person uses it. */
export class ChatPage {
  readonly page: Page;
  readonly problems: string[] = [];

  private constructor(page: Page) {
    this.page = page;
    page.on("pageerror", ({ message }) => this.problems.push(message));
  }

  static async open(
    browser: Browser,
    url: string,
    options: BrowserContextOptions = {},
    atEnd: (close: () => void) => void = onTestFinished,
  ): Promise<ChatPage> {
    const page = await browser.newPage(options);
    atEnd(() => void page.close());
    // Playwright's own 30 s are too few on a busy machine.
    page.setDefaultTimeout(120_000);
    const chat = new ChatPage(page);
    await page.goto(url);
    return chat;
  }

  async signUp(name: string): Promise<this> {
    return this.#enter(name, "Create an account");
  }

  async signIn(name: string): Promise<this> {
    return this.#enter(name, "Sign in");
  }

  async #enter(name: string, button: string): Promise<this> {
    await this.page.getByLabel("Name").fill(name);
    await this.page.getByLabel("Password").fill(password);
    await this.page.getByRole("button", { name: button }).click();
    await this.page.getByRole("heading", { name }).waitFor();
    return this;
  }

  /** By the keyboard alone. */
  async writeTo(name: string): Promise<void> {
    await this.page.getByLabel("Write to").fill(name);
    await this.page.keyboard.press("Enter");
    await this.page.getByRole("heading", { name }).waitFor();
  }

  async send(text: string): Promise<void> {
    await this.page.getByRole("textbox", { name: "Message" }).fill(text);
    await this.page.keyboard.press("Enter");
  }

  /** Whether this message can be read without scrolling. */
  async isInView(text: string): Promise<boolean> {
    const scroller = this.page.getByRole("region", { name: "Messages" });
    const view = (await scroller.boundingBox())!;
    const message = (await scroller.getByText(text, { exact: true }).boundingBox())!;
    return message.y >= view.y && message.y + message.height <= view.y + view.height;
  }

  /** The messages of the open conversation. */
  texts(): Promise<string[]> {
    return this.page.locator("#messages p").allTextContents();
  }
}
