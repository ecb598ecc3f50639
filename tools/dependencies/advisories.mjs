// Decides which advisories in the output of `npm audit --json` stop a release.

import { shippedPlaces } from './shipped.mjs';

/** @typedef {{ name: string, severity: string, title: string, url: string }} Advisory */
/** @typedef {{ via: (Advisory | string)[], nodes: string[] }} Vulnerability */

/** Throws unless the output is a report. @param {string} output @returns {(Advisory & { blocks: boolean })[]} */
export function advisoriesOf(output) {
  /** @type {{ auditReportVersion?: number, vulnerabilities: Record<string, Vulnerability>, message?: string }} */
  const { auditReportVersion, vulnerabilities, message = output } = JSON.parse(output);
  if (auditReportVersion !== 2) throw new Error(`npm gave no report of version 2: ${message}`);
  return Object.values(vulnerabilities).flatMap(({ via, nodes }) => {
    const isShipped = nodes.some((place) => shippedPlaces.has(place));
    // A string names a vulnerable dependency, which has an entry of its own.
    const own = via.filter((cause) => typeof cause !== 'string');
    return own.map((advisory) => ({ ...advisory, blocks: isShipped && !['info', 'low'].includes(advisory.severity) }));
  });
}
