{{/* What to do about objects that were applied from crds/. All lookups are empty in `helm template`. */}}

{{/*
"true" if the CRD is an object of this release. One that kubectl has applied is left alone, because Helm would refuse
to import it. Any other is rendered, so that --take-ownership works.
*/}}
{{- define "tm.ownsCrd" -}}
{{- if .Values.crds.enabled -}}
{{- $ours := (.Files.Get "files/trafficmonitorgroups.yaml" | fromYaml).metadata -}}
{{- $found := ((lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $ours.name).metadata).annotations | default dict -}}
{{- $key := "trafficcontrol.cdn/spec-hash" -}}
{{- if or (hasKey $found "meta.helm.sh/release-name") (not (hasKey $found $key)) -}}
true
{{- else if ne (get $found $key) (get $ours.annotations $key) -}}
{{- fail (printf "the CRD %s was installed without Helm, and differs from that of this chart: run \"kubectl apply -f crds/\" in this version's sources, or set crds.enabled=false to keep it as it is" $ours.name) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* "true" if an object exists and is from crds/install/. Argument: apiVersion, kind, namespace, name. */}}
{{- define "tm.isOfManifest" -}}
{{- $labels := ((lookup (index . 0) (index . 1) (index . 2) (index . 3)).metadata).labels | default dict -}}
{{- if eq "kubectl" (get $labels "app.kubernetes.io/managed-by") -}}true{{- end -}}
{{- end -}}

{{/* That operator manages all CDNs of its namespace, and has another leader election. */}}
{{- define "tm.refuseSecondOperator" -}}
{{- if include "tm.isOfManifest" (list "apps/v1" "Deployment" .Release.Namespace "traffic-monitor-operator") -}}
{{- fail (printf "namespace %s has the operator from crds/install/, and two operators would undo each other's changes. Remove it first; its groups and monitors keep running: kubectl delete deployment,poddisruptionbudget,serviceaccount,role,rolebinding,clusterrole,validatingadmissionpolicy,validatingadmissionpolicybinding -n %s -l app.kubernetes.io/name=traffic-monitor-operator,app.kubernetes.io/managed-by=kubectl" .Release.Namespace .Release.Namespace) -}}
{{- end -}}
{{- end -}}
