{{- include "tm.prepareValues" . }}
{{- $isDefault := kindIs "invalid" .Values.rbac.podFieldsPolicy }}
{{- if ternary (and .Values.crds.enabled .Values.rbac.create) .Values.rbac.podFieldsPolicy $isDefault }}
{{- $name := printf "%s.%s.pod-fields" .Release.Namespace (include "tm.fullname" .) }}
# A user who can set these fields can use any Secret of the namespace: in any program, or as a client certificate.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "tm.labels" . | nindent 4 }}
spec:
  # Other changes, such as of `replicas`, pass even if the API server cannot check the user's rights.
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [trafficcontrol.cdn]
        apiVersions: [v1alpha1]
        resources: [trafficmonitorgroups]
        operations: [CREATE, UPDATE]
  matchConditions:
    # Other releases in this namespace have their own policy, or none.
    - name: cdn
      expression: object.spec.cdn == {{ .Values.cdn | squote }}
  variables:
    - name: mayRunPods
      expression: >-
        authorizer.group('apps').resource('statefulsets').namespace(request.namespace).check('create').allowed()
  validations:
    {{- range list "image" "podTemplate" "cachePollingCertificateSecretRef" }}
    - expression: >-
        !has(object.spec.{{ . }})
        || (request.operation == 'UPDATE' && has(oldObject.spec.{{ . }}) && object.spec.{{ . }} == oldObject.spec.{{ . }})
        || variables.mayRunPods
      message: >-
        only users who may create StatefulSets in this namespace can set {{ . }}: leave it unchanged, or ask for that right
      reason: Forbidden
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "tm.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}
{{- end }}
