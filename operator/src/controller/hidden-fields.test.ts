import { expect, it } from "vitest";
import type { ReplicatedStore } from "../api/v1alpha1/types.ts";
import { HiddenFieldsError, missingFields } from "./hidden-fields.ts";

function storeWith(spec: object, ...managed: object[]): ReplicatedStore {
  const managedFields = managed.map((fields) => ({ fieldsV1: { "f:spec": fields } }));
  const metadata = { name: "demo", managedFields };
  return { apiVersion: "rstore.dev/v1alpha1", kind: "ReplicatedStore", metadata, spec } as ReplicatedStore;
}

it("finds fields that somebody has set and that the spec lacks, at any depth and once", () => {
  const tls = { "f:tls": { "f:clients": {} } };
  const managed = { ...tls, "f:replicas": {}, "f:pod": { "f:runAs": {}, "f:labels": { "f:team": {} } } };
  const store = storeWith({ replicas: 3, pod: { labels: { team: "blue" } } }, managed, tls);
  expect(missingFields(store, "spec")).toEqual([["tls"], ["pod", "runAs"]]);
});

it("finds none in a whole spec, in lists, and without managers", () => {
  const roles = { 'k:{"name":"a"}': { ".": {}, "f:name": {} }, 'v:"b"': {} };
  expect(
    missingFields(storeWith({ access: { roles: [] } }, { "f:access": { "f:roles": roles } }), "spec"),
  ).toEqual([]);
  expect(missingFields(storeWith({ paused: false }, { "f:paused": {} }), "spec")).toEqual([]);
  const { metadata, ...rest } = storeWith({});
  expect(missingFields({ ...rest, metadata: { name: metadata.name } }, "spec")).toEqual([]);
});

it("lists hidden fields with commas", () => {
  const { message } = new HiddenFieldsError(["spec.backup", "spec.tls", "spec.access"]);
  expect(message).toContain("hides spec.backup, spec.tls, spec.access. The operator");
});
