// The fields of Kubernetes objects that these tests read.

export interface Manifest {
  kind: string;
  metadata: { name: string; uid: string; deletionTimestamp?: string };
  data?: Record<string, string>;
}

export interface Endpoints extends Manifest {
  subsets?: { addresses?: { ip: string; hostname?: string }[] }[];
}

interface Source {
  name?: string;
  secretName?: string;
  optional?: boolean;
  items?: { key: string; path: string }[];
}

export interface Volume {
  name: string;
  configMap?: Source;
  secret?: Source;
  projected?: { sources: Pick<Volume, 'configMap' | 'secret'>[] };
  persistentVolumeClaim?: { claimName: string };
}

export type ProbeName = 'startupProbe' | 'livenessProbe' | 'readinessProbe';

interface Probe {
  httpGet: { path: string; port: string };
  periodSeconds: number;
  timeoutSeconds: number;
  failureThreshold: number;
}

export interface Container extends Partial<Record<ProbeName, Probe>> {
  image: string;
  command: string[];
  args?: string[];
  env?: {
    name: string;
    value?: string;
    valueFrom?: { fieldRef?: { fieldPath: string }; secretKeyRef?: { name: string; key: string } };
  }[];
  ports: { name: string; containerPort: number }[];
  volumeMounts: { name: string; mountPath: string }[];
}

export interface PodManifest extends Manifest {
  spec: {
    terminationGracePeriodSeconds: number;
    restartPolicy: string;
    securityContext: { runAsUser: number };
    initContainers?: Container[];
    containers: [Container];
    volumes: Volume[];
  };
}

export const nameOf = ({ kind, metadata }: Manifest): string => `${kind}/${metadata.name}`;

/** The decoded entries of a ConfigMap or a Secret. */
export function dataOf({ kind, data = {} }: Manifest): Record<string, string> {
  const decode = (value: string): string => (kind === 'Secret' ? Buffer.from(value, 'base64').toString() : value);
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, decode(value)]));
}
