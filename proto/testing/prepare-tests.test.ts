import { expect, test } from "vitest";

const title = "a sentence as long as the title of a golden plan, which a contributor copies from its file";

test.for([{ title }])("the name of a test has the whole value of its case: $title", (_, { task }) => {
  expect(task.name).toContain(title);
});
