import { expect, it } from "vitest";
import { answerAhead } from "./answer-ahead.ts";

async function* numbers(count: number) {
  for (let at = 0; at < count; at++) yield at;
}

it("begins requests before the first one is answered, within the limit, and answers in order", async () => {
  const begun: PromiseWithResolvers<number>[] = [];
  const answers = answerAhead(
    numbers(10),
    () => {
      const one = Promise.withResolvers<number>();
      begun.push(one);
      return one.promise;
    },
    () => 4,
  );
  const first = answers.next();
  await expect.poll(() => begun.length).toBe(4);
  for (const [at, one] of [...begun.entries()].reverse()) one.resolve(at);
  expect(await first).toEqual({ done: false, value: 0 });
  const rest: number[] = [];
  for (let at = 1; at < 10; at++) {
    const next = answers.next();
    await expect.poll(() => begun.length).toBeGreaterThan(at);
    begun[at]!.resolve(at);
    rest.push((await next).value as number);
  }
  expect(rest).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
  expect(await answers.next()).toMatchObject({ done: true });
});

it("ends with the first answer that fails", async () => {
  const answers = answerAhead(
    numbers(3),
    async (at) => {
      if (at === 1) throw new Error("no leader");
      return at;
    },
    () => 4,
  );
  expect(await answers.next()).toMatchObject({ value: 0 });
  await expect(answers.next()).rejects.toThrow("no leader");
});

it("reports a malformed request after the earlier answers, also while no further request may start", async () => {
  const failed = Promise.withResolvers<void>();
  async function* requests() {
    yield 0;
    failed.resolve();
    throw new Error("malformed");
  }
  const answer = Promise.withResolvers<number>();
  const answers = answerAhead(
    requests(),
    () => answer.promise,
    () => 1,
  );
  const first = answers.next();
  await failed.promise;
  // A rejection that has no handler by the next turn would end the replica. It fails this test run.
  await new Promise((resolve) => setImmediate(resolve));
  answer.resolve(0);
  expect(await first).toMatchObject({ value: 0 });
  await expect(answers.next()).rejects.toThrow("malformed");
});
