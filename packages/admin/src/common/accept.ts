// Chooses the form of a response by the request's Accept headers.

import type { IncomingHttpHeaders } from 'node:http';
import { prometheusContentType, protobufContentType } from '@corral/member';
import Negotiator from 'negotiator';

/** True if `type` is preferred to `usual`. A caller that accepts anything gets the usual one. */
const prefers = (headers: IncomingHttpHeaders, type: string, usual: string): boolean =>
  new Negotiator({ headers }).mediaType([usual, type]) === type;

/** Prometheus does when it scrapes native histograms. */
export const prefersProtobuf = (headers: IncomingHttpHeaders): boolean =>
  prefers(headers, protobufContentType, prometheusContentType);

export const prefersEventStream = (headers: IncomingHttpHeaders): boolean =>
  prefers(headers, 'text/event-stream', 'application/x-ndjson');

/** A browser names HTML, and curl does not. */
export const namesHtml = (headers: IncomingHttpHeaders): boolean =>
  new Negotiator({ headers }).mediaTypes().includes('text/html');

export const acceptsEncoding = (headers: IncomingHttpHeaders, encoding: string): boolean =>
  new Negotiator({ headers }).encoding([encoding]) === encoding;
