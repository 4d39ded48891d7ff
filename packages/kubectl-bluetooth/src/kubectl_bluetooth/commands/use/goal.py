"""Works out the desired state of a workload after `use`, and changes nothing."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from ...cluster.kubectl import Kubectl, KubectlError, Object
from ...model.claims.selection import FIXED_ORDER_ANNOTATION, NO_WAKE_PRESS_ANNOTATION
from ...model.claims.template import has_preset_game, template
from ...model.diagnosis import mount_collisions, privilege
from ...model.diagnosis.mount_collisions import Collision
from ...model.kinds.claims import Template
from ...model.kinds.peripherals import Peripheral
from ...model.kinds.pods import Container
from ...model.kinds.workloads import WorkloadObject
from ...model.names import GROUP
from ...model.programs.managers import is_of_helm
from ...model.programs.program import REVISION, Program, revision_of
from ...model.programs.variables import PROTON, SDL
from ...model.state.cluster import ClusterState
from ...model.workloads import CONTAINER_ANNOTATION, OWN_CLAIM
from . import environment, fixed_paths, hidraw_option, preflight, workload_patch
from .options import Options


@dataclass(frozen=True)
class Goal:
    """The desired state of a workload after `use`: its claim template, and the container for it."""

    # The Deployment or StatefulSet as it is now.
    item: WorkloadObject
    template: Template
    container: Container
    # Whether the pods name the template in an annotation instead of in their resourceClaims.
    by_annotation: bool
    # The mounts of the container that would hide the files of the claim.
    collisions: Sequence[Collision]
    variables: environment.Wanted
    # The named keyboards that belong to the node, until the user ends their sharing.
    of_node: Sequence[Peripheral]

    def patch_for(self, item: WorkloadObject) -> Object:
        """Return the patch that makes the pods of the workload `item` claim their controllers.

        The claim is generated from the ResourceClaimTemplate `self.template`, and goes to
        `self.container`.
        """
        names = self.template.name, self.container.name
        return workload_patch.patch_to_add_claim(item, *names, by_annotation=self.by_annotation)


def goal_for(
    kubectl: Kubectl,
    now: ClusterState,
    program: Program,
    item: WorkloadObject,
    container_name: str,
    options: Options,
    controllers: Sequence[Peripheral],
) -> Goal:
    """Build the claim template that the options ask for, and work out what its container needs.

    `controllers` are the Peripherals that the selection names. Nothing in the cluster is changed.
    """
    spec = item.template.spec
    (container,) = (found for found in spec.running_containers if found.name == container_name)
    selection = options.selection
    replicas = program.replicas_when_started
    build = partial(template, program.workload, host_users=spec.host_users, replicas=replicas)
    manifest = build(selection, controllers, is_portable=True)
    # A workload that has the printed template keeps it, because another one would restart its pods.
    if not options.output and manifest["metadata"]["name"] != item.claim_template:
        manifest = build(selection, controllers)
    marks = _template_annotations(program, Template.parse(manifest), container, options)
    manifest["metadata"]["annotations"] = marks
    wanted = Template.parse(manifest)
    if selection.hidraw:
        hidraw_option.refuse_without_effect(wanted, selection.preset)
    if selection.end_after:
        preflight.refuse_without_taints(kubectl, program.workload.namespace)
    if selection.js0:
        fixed_paths.check_js0(wanted, container)
    with_udev = mount_collisions.has_udev_entries(now, wanted.devices)
    collisions = mount_collisions.collisions(spec, container, OWN_CLAIM, with_udev=with_udev)
    needs = {
        SDL: privilege.needs_variable(now, wanted.devices, container),
        PROTON: has_preset_game(wanted),
    }
    # A printed patch repeats a variable that an earlier one has set, because it replaces that file.
    repeated = [it for it in needs if options.output and it.is_set_in(container)]
    variables = {
        variable: container.name
        for variable, is_needed in needs.items()
        if is_needed
        if variable in repeated
        or not environment.is_set_by_user(kubectl, item, container, variable)
    }
    by_annotation = _is_for_annotation(kubectl, item)
    of_node = [known for known in controllers if known.belongs_to_node]
    return Goal(item, wanted, container, by_annotation, collisions, variables, of_node)


def _template_annotations(
    program: Program, wanted: Template, container: Container, options: Options
) -> Object:
    """Return the annotations for the claim template `wanted`: its revision, and its container.

    The revision marks it as the template that the workload was given last. The container is
    recorded if the user has named it, in this call of `use` or an earlier one. It is also recorded
    if it was chosen for a mount, which `use` removes. Two more annotations record
    --fixed-order and --no-wake-press.
    """
    last = program.templates[0] if program.templates else None
    revision = revision_of(last) if last else 0
    is_same = last is not None and last.key == wanted.key
    marks = {REVISION: str(revision if is_same else revision + 1)}
    spec = program.model_pod.spec
    place = spec, container
    has_mount = mount_collisions.mounts_input(*place) or mount_collisions.mounts_udev(*place)
    is_stated = container.name in (options.container, program.stated_container)
    if is_stated or (has_mount and len(spec.running_containers) > 1):
        marks[CONTAINER_ANNOTATION] = container.name
    if options.selection.fixed_order:
        marks[FIXED_ORDER_ANNOTATION] = "true"
    if not options.selection.wake_press:
        marks[NO_WAKE_PRESS_ANNOTATION] = "true"
    return marks


def _is_for_annotation(kubectl: Kubectl, item: WorkloadObject) -> bool:
    """Return whether a workload should get its claim through an annotation on its pods.

    That is the case if Helm has installed the workload, because nearly every chart offers a value
    for pod annotations. The admission policy of claim-by-annotation must be installed too, because
    the annotation has no effect without it.
    """
    if not is_of_helm(item):
        return False
    try:
        kubectl.get("mutatingadmissionpolicybindings", f"claim.{GROUP}")
    except KubectlError:
        return False
    return True
