import { QUANTITY_RULE } from '../../operator/api/v1alpha1/pod-schema.ts';
import { formed } from './value-formats.ts';

type Schema = Readonly<Record<string, unknown>>;

const text = { type: 'string' };
/** Kubernetes treats null like a missing field. */
const textOrNull = { type: ['string', 'null'] };
const list = (items: Schema): Schema => ({ type: 'array', items });

export const quantity = formed(
  '^[+-]?([0-9]+([.][0-9]*)?|[.][0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$',
  QUANTITY_RULE.message,
);

/** With null, the chart leaves the field out. */
const quantities = {
  type: ['object', 'null'],
  additionalProperties: { ...quantity, type: ['number', 'string', 'null'] },
};

/** `resources` of a container. */
export const resources = { type: 'object', properties: { requests: quantities, limits: quantities } };

/** An entry of `env`. */
export const variable = {
  type: 'object',
  required: ['name'],
  properties: { name: text, value: textOrNull },
};

export const toleration = {
  type: 'object',
  properties: {
    key: textOrNull,
    operator: textOrNull,
    value: textOrNull,
    effect: textOrNull,
    tolerationSeconds: { type: ['integer', 'null'] },
  },
};

const container = { type: 'object', properties: { name: text, env: list(variable), resources } };

/**
 * The fields of a pod spec that are often written with a wrong type, e.g. a number in `nodeSelector`. Kubernetes
 * validates the others.
 */
export const podSpec = {
  type: 'object',
  properties: {
    nodeSelector: { type: 'object', additionalProperties: text },
    tolerations: list(toleration),
    priorityClassName: text,
    containers: list(container),
    initContainers: list(container),
  },
};
