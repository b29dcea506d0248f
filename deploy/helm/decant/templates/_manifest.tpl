{{/*
The chart applies its values to the same manifests that kustomize uses. Do not edit manifests/,
defaults.yaml or the subcharts' CRDs: deploy/helm/sync copies them, and a linter checks the copies.
*/}}

{{/* decant.file: the text of manifests/FILE with the release's namespaces. (dict "root" . "file" FILE) */}}
{{- define "decant.file" -}}
{{- $text := .root.Files.Get (printf "manifests/%s" .file) | required (printf "the chart has no manifests/%s" .file) -}}
{{- if eq .file "gateway/deployment.yaml" }}{{ $text = replace "10250" (include "decant.apiPort" .root) $text }}{{ end -}}
{{- $text | replace "decant-system" .root.Release.Namespace
          | replace "decant-volumes" .root.Values.volumesNamespace
          | replace "/var/lib/kubelet" .root.Values.node.kubeletDir -}}
{{- end -}}

{{/*
decant.name: what an object of the manifests is called here. (dict "root" . "object" OBJECT)
Some names are what the programs, certificates and users go by: Services (DNS), ServiceAccounts
(decant doctor, policies) and their constraints on OpenShift, the PodTemplate, storage classes, the webhook, which gets its certificates from the
controller, Secrets, and the Lease, which the controller makes. So are the policies for clones of DataVolumes, for
moves and for read locks, which the controller reads, and that for the image of reader pods, which reads its binding.
*/}}
{{- define "decant.name" -}}
{{- $fixed := list "Namespace" "Service" "ServiceAccount" "Secret" "PodTemplate" "CSIDriver" "StorageClass" "VolumeSnapshotClass" "MutatingWebhookConfiguration" "SecurityContextConstraints" -}}
{{- $name := .object.metadata.name -}}
{{- $isRead := and (hasPrefix "ValidatingAdmissionPolicy" .object.kind) (has $name (list "decant-datavolumes" "decant-move-fence" "decant-read-fence" "decant-reader-image")) -}}
{{- if or $isRead (has .object.kind $fixed) }}{{ $name }}
{{- else }}{{ include "decant.renamed" (dict "root" .root "name" $name) }}{{ end -}}
{{- end -}}

{{/* decant.renamed: decant-NAME by the prefix of the values. (dict "root" . "name" NAME) */}}
{{- define "decant.renamed" -}}
{{- $values := .root.Values -}}
{{- $release := .root.Release.Name -}}
{{- $prefix := "decant" -}}
{{- if $values.fullnameOverride }}{{ $prefix = $values.fullnameOverride -}}
{{- else if $values.nameOverride -}}
  {{- $prefix = contains $values.nameOverride $release | ternary $release (printf "%s-%s" $release $values.nameOverride) -}}
{{- end -}}
{{- regexReplaceAll "^decant(-|$)" .name (printf "%s${1}" $prefix) -}}
{{- end -}}

{{/*
decant.objects: the objects of a file, with their names and what the values say of accounts.
(dict "root" . "file" FILE "skip" LIST), where skip has kinds that are not wanted
*/}}
{{- define "decant.objects" -}}
{{- $root := .root -}}
{{- $file := .file -}}
{{- $skip := .skip | default list -}}
{{- range $text := splitList "\n---\n" (include "decant.file" .) -}}
{{- $object := fromYaml $text -}}
{{- if $object.Error }}{{ fail (printf "manifests/%s: %s" $file $object.Error) }}{{ end -}}
{{- if and $object (not (has $object.kind $skip)) (not (include "decant.isDisabled" (dict "root" $root "object" $object))) -}}
{{- $_ := include "decant.adapt" (dict "root" $root "object" $object) }}
---
{{ include "decant.yaml" $object }}
{{ end -}}
{{- end -}}
{{- end -}}

{{/* decant.adapt: change an object to what the values say. (dict "root" . "object" OBJECT) */}}
{{- define "decant.adapt" -}}
{{- $root := .root -}}
{{- $object := .object -}}
{{- if and (eq $object.kind "Service") (eq $object.metadata.name "decant-gateway") }}{{ include "decant.service" . }}{{ end -}}
{{- if eq $object.kind "Ingress" }}{{ include "decant.ingress" . }}{{ end -}}
{{- if and $object.rules (eq $object.metadata.name "decant-host-directories") -}}
  {{- $directories := list -}}
  {{- range $root.Values.classesWithoutCsi.hostDirectories }}{{ $directories = append $directories (printf "%s/" (clean .)) }}{{ end -}}
  {{- $_ := set (first $object.rules) "resourceNames" $directories -}}
{{- end -}}
{{- if and $object.subjects (eq $object.metadata.name "decant-discovery") -}}
  {{- $groups := list -}}
  {{- range $root.Values.discoveryGroups }}{{ $groups = append $groups (dict "apiGroup" "rbac.authorization.k8s.io" "kind" "Group" "name" .) }}{{ end -}}
  {{- $_ := set $object "subjects" $groups -}}
{{- end -}}
{{- with dig "annotations" "populator.cdi.kubevirt.io/image" "" $object.metadata -}}
  {{- $_ := set $object.metadata.annotations "populator.cdi.kubevirt.io/image" (include "decant.image" (dict "root" $root "image" .)) -}}
{{- end -}}
{{- $_ := set $object.metadata "name" (include "decant.name" .) -}}
{{- with $object.roleRef }}{{ $_ := set . "name" (include "decant.renamed" (dict "root" $root "name" .name)) }}{{ end -}}
{{- if hasSuffix "AdmissionPolicyBinding" $object.kind -}}
  {{- $policy := dict "kind" "ValidatingAdmissionPolicy" "metadata" (dict "name" $object.spec.policyName) -}}
  {{- $_ := set $object.spec "policyName" (include "decant.name" (dict "root" $root "object" $policy)) -}}
{{- end -}}
{{- /* The role that administrators of namespaces may bind is named by that permission, and by the policy that limits it. */ -}}
{{- $restores := include "decant.renamed" (dict "root" $root "name" "decant-restores") -}}
{{- range $object.rules }}{{ if has "clusterroles" (.resources | default list) -}}
  {{- if has "decant-restores" (.resourceNames | default list) }}{{ $_ := set . "resourceNames" (append (without .resourceNames "decant-restores") $restores) }}{{ end -}}
{{- end }}{{ end -}}
{{- if eq $object.kind "ValidatingAdmissionPolicy" -}}
  {{- range $object.spec.matchConditions }}{{ $_ := set . "expression" (replace "\"decant-restores\"" (quote $restores) .expression) }}{{ end -}}
{{- end -}}
{{- if eq $object.kind "ServiceAccount" -}}
  {{- $values := get $root.Values (trimPrefix "decant-" $object.metadata.name) | default dict -}}
  {{- with $values.serviceAccount }}{{ include "decant.describe" (dict "meta" $object.metadata "labels" .labels "annotations" .annotations) }}{{ end -}}
{{- end -}}
{{- end -}}

{{/*
decant.describe: put labels and annotations of the values on an object.
(dict "meta" METADATA "labels" MAP "annotations" MAP)
*/}}
{{- define "decant.describe" -}}
{{- $meta := .meta -}}
{{- range $key := list "labels" "annotations" -}}
  {{- with get $ $key -}}
    {{- $_ := set $meta $key (merge (include "decant.texts" . | fromJson) (get $meta $key | default dict)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* decant.texts: a map with all its values as strings, in JSON. */}}
{{- define "decant.texts" -}}
{{- $texts := dict -}}
{{- range $key, $value := . }}{{ $_ := set $texts $key (include "decant.text" (dict "key" $key "value" $value)) }}{{ end -}}
{{- toJson $texts -}}
{{- end -}}

{{/*
decant.text: a value as it was written. What YAML has read as a number with a fraction, or as one of
more than 15 digits, may have been written otherwise (1.10), so it is refused. (dict "key" KEY "value" VALUE)
*/}}
{{- define "decant.text" -}}
{{- if not (kindIs "float64" .value) }}{{ .value }}
{{- else if and (eq .value (floor .value)) (lt .value 1e15) (gt .value -1e15) }}{{ printf "%.0f" .value }}
{{- else }}{{ fail (printf "%s: %v is a number to YAML, which may not have kept it as it was written; put it in quotes" .key .value) }}{{ end -}}
{{- end -}}

{{/* decant.yaml: an object as YAML. Helm's own toYaml gives nothing for what it cannot write. */}}
{{- define "decant.yaml" -}}
{{- toYaml . | required (printf "%s %s: one of the values has a control character, which YAML cannot hold" .kind .metadata.name) -}}
{{- end -}}
