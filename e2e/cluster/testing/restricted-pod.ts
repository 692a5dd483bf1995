import { programImage } from '../program-image.ts';

/** A pod with Node.js only, which Pod Security "restricted" accepts. */
export function restrictedPod(
  name: string,
  args: readonly string[],
  restartPolicy: 'Never' | 'Always' = 'Never',
): object {
  return {
    metadata: { name },
    spec: {
      restartPolicy,
      automountServiceAccountToken: false,
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: 'RuntimeDefault' } },
      containers: [
        {
          name,
          image: programImage,
          imagePullPolicy: 'Never',
          args,
          securityContext: {
            allowPrivilegeEscalation: false,
            readOnlyRootFilesystem: true,
            capabilities: { drop: ['ALL'] },
          },
        },
      ],
    },
  };
}
