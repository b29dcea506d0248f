{{- include "decant.check" . }}
{{- $name := "virtualmachineexports.export.kubevirt.io" }}
{{- $crd := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $name }}
{{- if .Values.vmexport.enabled }}
{{- if include "decant.isForeignCrd" $crd }}
  {{- fail (printf "vmexport.enabled is for clusters without KubeVirt, and CRD %s is not Decant's: set it to false" $name) }}
{{- end }}
{{- range list "admission" "roles" }}
{{- include "decant.objects" (dict "root" $ "file" (printf "vmexport/%s.yaml" .)) }}
{{- end }}
{{- end }}
{{- /*
A release of version 0.6.0 or earlier owns this CRD, so Helm would delete it. It stays in such a release as it is
installed, with the annotation that makes Helm keep it. Otherwise a rollback to that version would fail to patch it.
A CRD that KubeVirt has taken over stays only until it has the annotation.
*/}}
{{- $annotations := dig "metadata" "annotations" dict $crd }}
{{- if and .Release.IsUpgrade (eq (get $annotations "meta.helm.sh/release-name") .Release.Name)
    (eq (get $annotations "meta.helm.sh/release-namespace") .Release.Namespace)
    (not (and (include "decant.isForeignCrd" $crd) (hasKey $annotations "helm.sh/resource-policy"))) }}
{{- $metadata := dict "name" $name "labels" $crd.metadata.labels "annotations" (dict "helm.sh/resource-policy" "keep") }}
---
{{ toYaml (set (pick $crd "apiVersion" "kind" "spec") "metadata" $metadata) }}
{{- end }}
