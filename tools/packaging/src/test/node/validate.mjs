// Validates a JSON array of Kubernetes objects against their schemas, and prints each problem.
import { readFileSync } from "node:fs";

// The schemas allow unknown fields, so a field that the validator never reads is reported as unknown.
function watched(value, path, unread) {
  if (value === null || typeof value !== "object") return value;
  const copy = Array.isArray(value) ? [] : {};
  for (const key of Object.keys(value)) {
    const child = watched(value[key], `${path}.${key}`, unread);
    unread.add(`${path}.${key}`);
    Object.defineProperty(copy, key, { enumerable: true, get: () => (unread.delete(`${path}.${key}`), child) });
  }
  return copy;
}

for (const object of JSON.parse(readFileSync(process.argv[2], "utf8"))) {
  const models = object.apiVersion.startsWith("monitoring.") ? "@kubernetes-models/prometheus-operator" : "kubernetes-models";
  const model = (await import(`${models}/${object.apiVersion}/${object.kind}`))[object.kind];
  const unread = new Set();
  try {
    model.prototype.validate.call(watched(object, object.kind, unread));
  } catch (error) {
    console.log(`${object.kind}: ${error.message}`);
  }
  unread.forEach((path) => console.log(`unknown field ${path}`));
}
