"""Check manifests that use or publish devices before they are applied.

Errors are what an API server or the driver would refuse. Warnings are what they accept although it
is probably unintended: one attribute that a selector reads without `has()` aborts the allocation of
every claim as soon as a device lacks it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from functools import cache
from itertools import chain, islice
from typing import Any

from draplugin.api import DeviceClass, ResourceClaim, ResourceClaimTemplate, ResourceSlice, read
from draplugin.api._codec import block_problems
from draplugin.api._deviceclass import DeviceSelector
from draplugin.api._files import mentions_devices
from draplugin.api._formats import byte_count, subdomain_problems
from draplugin.api._limits import MAX_DOMAIN_BYTES
from draplugin.api._models import Readable, plain
from draplugin.api._versions import GROUP
from draplugin.api._yaml import dump
from draplugin.api.claim import DeviceClaim, DeviceToleration, RequestSpec
from draplugin.api.slice import DeviceTaint
from draplugin.cel import NEWEST, CompileError, Selector, UnavailableError, Version, compile_stored
from draplugin.validation import Cause, validate
from draplugin.validation._workloads import value_errors

from . import _guards as guards
from . import _outdated
from . import _workloads as workloads
from ._cluster import ClusterState, read_cluster
from ._corrections import correct
from ._domains import domain_hint
from ._matching import evaluate, selector_input
from ._misspellings import Known, correct_selector, installed, similar_name
from ._reach import colliding_nodes, collision_text

# The devices that selectors are evaluated on, as selectors see them, by `driver/pool/name`.
_Devices = Mapping[str, Mapping[str, Any]]
KINDS = ("DeviceClass", "ResourceClaim", "ResourceClaimTemplate", "ResourceSlice")
#: The two groups of entry points through which a driver's package informs lint. Each entry point is
#: named after the driver. In PARAMETERS it refers to the type of the driver's parameters. In
#: ATTRIBUTES it refers to the names of the attributes that all of the driver's devices have.
PARAMETERS = "draplugin.parameters"
ATTRIBUTES = "draplugin.attributes"
_OTHER_KINDS = ("DeviceTaintRule", "ResourcePoolStatusRequest", "PodSchedulingContext")
_SPEC_FIELDS = ("config", "devices", "driver", "selectors", "spec")
# Without a limit, the time for a file with many wrong blocks would grow with their square.
_MOST_OTHER_BLOCKS = 100
_ADMIN_LABEL = "resource.kubernetes.io/admin-access"


@dataclass(frozen=True, slots=True)
class Report:
    """The errors and warnings of one object; warnings do not prevent acceptance."""

    file: str
    line: int
    kind: str
    name: str
    accepted: bool
    errors: tuple[Cause, ...] = ()
    warnings: tuple[Cause, ...] = ()

    def as_json(self) -> dict[str, Any]:
        """Return the report as a JSON object."""
        return asdict(self)


@dataclass(frozen=True, slots=True)
class Context:
    """What `lint` knows besides the checked object.

    This is the version of the API server, the other objects, and which namespaces permit admin
    access.
    """

    server: Version = NEWEST
    cluster: ClusterState = field(default_factory=ClusterState)
    admin_namespaces: Mapping[str, bool] = field(default_factory=dict)
    _derived: dict[str, Any] = field(default_factory=dict, init=False, compare=False, repr=False)

    def _about_devices(self) -> tuple[_Devices, Known]:
        if "all" not in self._derived:
            self._derived.update(all=(_devices(self.cluster.slices), Known.of(self.cluster.slices)))
        devices, known = self._derived["all"]
        return devices, known

    def _blocks_of(self, driver: str) -> Iterator[dict[str, Any]]:
        """Yield the parameters that the classes, templates and claims have for a driver."""
        cluster = self.cluster
        for value in chain(cluster.classes.values(), cluster.templates, cluster.claims):
            for _, owner, block in _blocks(value):
                if owner == driver and isinstance(block, dict):
                    yield block

    def _check_request(self, path: str, spec: RequestSpec) -> Sequence[Cause]:
        """Return the warnings about the selectors of a request.

        The result is cached, so that the many claims of one template are evaluated on the devices
        only once.
        """
        key = repr((path, spec.device_class_name, spec.selectors))
        if spec.selectors and key not in self._derived:
            devices, _ = self._about_devices()
            in_class = _matching(self.cluster.class_selectors(spec.device_class_name), devices)
            self._derived[key] = [*_check_selectors(path, spec.selectors, in_class, devices)]
        return tuple(self._derived.get(key, ()))

    @classmethod
    def of(cls, objects: Iterable[Readable], server: Version = NEWEST) -> Context:
        """Create a context from these objects.

        Invalid objects are skipped here, and reported when they are checked themselves.
        """
        dicts = [plain(obj) for obj in objects]
        namespaces = {}
        for obj in dicts:
            if obj.get("kind") == "Namespace":
                labels = workloads.mapping_at(obj, "metadata", "labels")
                namespaces[_name(obj)] = labels.get(_ADMIN_LABEL) == "true"
        checked = (obj for obj in dicts if obj.get("kind") in KINDS)
        return cls(server, read_cluster(checked, skip_invalid=True, server=server), namespaces)


def is_checked(obj: Readable) -> bool:
    """Return whether `lint` can check the object.

    It can check the kinds in `KINDS`, objects whose pods use claims, and objects about devices
    whose kind is unknown or outdated.
    """
    obj = dict(plain(obj))
    if obj.get("kind") in KINDS:
        return not _is_namesake(obj)
    if workloads.uses_claims(obj):
        return True
    return bool(_unknown_kind(obj) or _outdated.classic_form(obj, NEWEST))


def _is_namesake(obj: Mapping[str, Any]) -> bool:
    """Return whether an object is another project's custom resource with a kind of `KINDS`."""
    group = str(obj.get("apiVersion")).rpartition("/")[0]
    is_custom = "." in group and not group.endswith("k8s.io")
    return is_custom and workloads.mapping_at(obj, "spec").keys().isdisjoint(_SPEC_FIELDS)


def _unknown_kind(obj: Mapping[str, Any]) -> str:
    """Return why kubectl would refuse the object because of a missing or unknown kind, or "".

    An unknown kind is reported only if the object seems to be about devices.
    """
    kind = obj.get("kind")
    version = obj.get("apiVersion")
    if kind == "Kustomization" or not obj.keys() & {"apiVersion", "kind", "metadata", "spec"}:
        return ""  # a file for another tool, such as the values of a chart
    if not (kind and version and isinstance(kind, str) and isinstance(version, str)):
        return "an object needs apiVersion and kind" if mentions_devices(repr(obj)) else ""
    group = version.rpartition("/")[0]
    if group == GROUP or similar_name(group, [GROUP]):
        known: Sequence[str] = (*KINDS, *_OTHER_KINDS)
    elif group in ("", "apps", "batch") and "'resourceClaims':" in repr(obj.get("spec")):
        known = (*workloads.POD_SPECS, "ReplicationController")
    else:
        return ""
    meant = workloads.similar(kind[:100].lower(), map(str.lower, known))
    hint = next((f"; did you mean `{name}`?" for name in known if name.lower() == meant), "")
    return "" if kind in known else f"{version} has no kind {kind}{hint}"


def lint(obj: Readable, context: Context | None = None, *, file: str = "", line: int = 0) -> Report:
    """Check an object, and return a report with its errors and warnings.

    `file` and `line` are copied to the report. The selectors are evaluated on the devices of
    `context.cluster`. As in the scheduler, the selectors of a request are evaluated only on the
    devices of its class. Raises ValueError for an object that `is_checked` rejects.
    """
    obj = dict(plain(obj))
    context = context or Context()
    if not is_checked(obj):
        kinds = ", ".join(KINDS)
        raise ValueError(f"{obj.get('kind')} is not one of {kinds}, or a pod with claims")
    errors: tuple[Cause, ...]
    warnings: tuple[Cause, ...] = ()
    if outdated := _outdated.classic_form(obj, context.server):
        errors = (outdated,)
    elif obj.get("kind") in KINDS:
        errors, warnings = _check(obj, context)
    elif problem := _unknown_kind(obj):
        errors = (Cause("kind", "UnknownKind", problem),)
        warnings = ()
    else:
        errors = (*value_errors(obj), *workloads.claim_errors(obj))
        warnings = tuple(_workload_warnings(obj, context))
    return Report(file, line, str(obj.get("kind") or ""), _name(obj), not errors, errors, warnings)


def _check(obj: Mapping[str, Any], context: Context) -> tuple[tuple[Cause, ...], tuple[Cause, ...]]:
    permits_admin = context.admin_namespaces.get(_namespace(obj), True)
    try:
        errors = validate(obj, context.server, admin_namespace=permits_admin).causes
        errors = correct(obj, errors, context.server)
    except UnavailableError as error:
        return (), (Cause("", "NotChecked", str(error)),)
    except ValueError as error:
        is_old = context.server >= (1, 34)
        text = f"{error}{_outdated.present_form(obj, context.server) if is_old else ''}"
        return (Cause("apiVersion", "NotServed", text),), ()
    try:
        value = read(obj)
    except ValueError:
        return errors, ()
    errors, warnings = _with_domain_hints(errors, value, context)
    errors = (*errors, *_parameter_errors(value, context))
    beta_warnings = _outdated.beta_warnings(obj, context.server)
    return errors, (*beta_warnings, *warnings, *_warnings(value, context))


def _with_domain_hints(
    errors: tuple[Cause, ...], value: Any, context: Context
) -> tuple[tuple[Cause, ...], tuple[Cause, ...]]:
    """Return the errors and the warnings for selectors that use a name as a domain.

    If such a selector does not compile, its correction replaces the message of the error.
    """
    warnings = []
    for field_path, expression, hint in _domain_hints(value, context):
        if _compiled(expression):
            warnings.append(Cause(field_path, "NameAsDomain", hint))
            continue
        # Before 1.33, the server's paths have no `exactly`.
        paths = (field_path, field_path.replace(".exactly", ""))
        errors = tuple(
            replace(error, message=hint)
            if error.field in paths and error.reason == "FieldValueInvalid"
            else error
            for error in errors
        )
    return errors, tuple(warnings)


def _domain_hints(value: Any, context: Context) -> Iterator[tuple[str, str, str]]:
    """Yield the path, the expression and the correction of each selector that needs one."""
    devices, _ = context._about_devices()
    owners: Iterable[tuple[str, Any]] = _request_specs(value)
    for path, owner in [("spec", value.spec)] if isinstance(value, DeviceClass) else owners:
        in_class = context.cluster.class_selectors(getattr(owner, "device_class_name", ""))
        others = [selector.expression for selector in (*in_class, *owner.selectors)]
        for index, selector in enumerate(owner.selectors):
            if hint := domain_hint(selector.expression, devices.values(), others):
                yield f"{path}.selectors[{index}].cel.expression", selector.expression, hint


def _name(obj: Mapping[str, Any]) -> str:
    metadata = workloads.mapping_at(obj, "metadata")
    return str(metadata.get("name") or metadata.get("generateName") or "")


def _namespace(obj: Mapping[str, Any]) -> str:
    return str(workloads.mapping_at(obj, "metadata").get("namespace") or "default")


def _workload_warnings(obj: Mapping[str, Any], context: Context) -> Iterator[Cause]:
    namespace = _namespace(obj)
    known = dict[str, set[str]]()
    claims: Iterable[ResourceClaim | ResourceClaimTemplate] = context.cluster.claims
    for value in (*claims, *context.cluster.templates):
        if (value.metadata.namespace or "default") == namespace:
            known.setdefault(value.kind, set()).add(value.metadata.name)
    yield from workloads.claim_warnings(obj, known)
    for path, name in workloads.limited_classes(obj):
        yield from _check_extended(path, context.cluster.class_selectors(name))
    devices, _ = context._about_devices()
    for path, name, pods in workloads.surge_claims(obj):
        template = context.cluster.template(namespace, name)
        for _, spec in _request_specs(template):
            in_class = context.cluster.class_selectors(spec.device_class_name)
            available = len(_matching((*in_class, *spec.selectors), devices)) if devices else 1
            if not getattr(spec, "admin_access", None) and available < pods * max(spec.count, 1):
                text = (
                    "a rolling update starts a new pod before the old one releases its device; if"
                    " there is no further device, it never ends; set `type: Recreate` and"
                    " `rollingUpdate: null`"
                )
                yield Cause(path, "RollingUpdate", text)
                break


def _warnings(value: Any, context: Context) -> Iterator[Cause]:
    devices, known = context._about_devices()
    yield from _misspellings(value, known)
    if isinstance(value, ResourceSlice):
        yield from _check_pool_name(value, context)
    if isinstance(value, DeviceClass):
        yield from _check_selectors("spec.selectors", value.spec.selectors, devices)
        if value.spec.extended_resource_name:
            yield from _check_extended("spec.extendedResourceName", value.spec.selectors)
        compiled = [_compiled(selector.expression) for selector in value.spec.selectors]
        if not any(selector and guards.reads_driver(selector.root) for selector in compiled):
            text = "no selector checks device.driver, so devices of other drivers can match as well"
            yield Cause("spec.selectors", "NoDriverCheck", text)
        return
    for path, spec in _request_specs(value):
        yield from context._check_request(f"{path}.selectors", spec)
        yield from _check_tolerations(f"{path}.tolerations", spec.tolerations, context.server)
        namespace = value.metadata.namespace or "default"
        if getattr(spec, "admin_access", None) and namespace not in context.admin_namespaces:
            text = f'namespace {namespace} needs the label {_ADMIN_LABEL}: "true"'
            yield Cause(f"{path}.adminAccess", "AdminAccess", text)


def _check_pool_name(value: ResourceSlice, context: Context) -> Iterator[Cause]:
    spec = value.spec
    pools = context.cluster.pools_by_node().get(spec.node_name or None, {})
    if nodes := colliding_nodes(pools.get((spec.driver, spec.pool.name), ())):
        text = collision_text(spec.driver, spec.pool.name, nodes)
        yield Cause("spec.pool.name", "SamePoolName", f"{text}; put the node's name into the name")


def _check_extended(path: str, selectors: Sequence[DeviceSelector]) -> Iterator[Cause]:
    """Warn about an extended resource for a class whose driver taints its devices."""
    for driver, spelling in installed().items():
        if spelling.taints and any(driver in selector.expression for selector in selectors):
            text = (
                "the claim for an extended resource has no tolerations, so its pod is deleted when"
                f" the device gets a taint such as {spelling.taints[0]}; use a claim instead"
            )
            yield Cause(path, "ExtendedResource", text)


def _misspellings(value: Any, known: Known) -> Iterator[Cause]:
    """Yield a warning for each attribute value, driver name or taint key that looks misspelt."""
    path, claim = _device_claim(value)
    owners: list[tuple[str, Any]] = [
        *_request_specs(value),
        *([] if claim else [(path, value.spec)]),
    ]
    for owner_path, owner in owners:
        for index, selector in enumerate(getattr(owner, "selectors", ())):
            field = f"{owner_path}.selectors[{index}].cel.expression"
            if correction := correct_selector(selector.expression, known):
                yield Cause(field, "NeverEqual", str(correction))
            compiled = _compiled(selector.expression)
            # If slices are known, `_check_names` reports a misspelt domain instead.
            if not compiled or known.values:
                continue
            domains = (name_read[1] for name_read in guards.names_read(compiled.root))
            for domain in dict.fromkeys(domains):
                if driver := similar_name(domain, known.drivers):
                    yield Cause(
                        field,
                        "Misspelt",
                        f"no device has the domain {domain}; did you mean `{driver}`?",
                    )
        for index, toleration in enumerate(getattr(owner, "tolerations", ())):
            if key := similar_name(toleration.key, known.taints):
                text = f"no device has the taint {toleration.key}; did you mean `{key}`?"
                yield Cause(f"{owner_path}.tolerations[{index}].key", "Misspelt", text)
    for index, config in enumerate(claim.config if claim else getattr(value.spec, "config", ())):
        if config.opaque and (driver := similar_name(config.opaque.driver, known.drivers)):
            text = (
                f"no driver {config.opaque.driver} reads these parameters; did you mean `{driver}`?"
            )
            yield Cause(f"{path}.config[{index}].opaque.driver", "Misspelt", text)


def _parameter_errors(value: Any, context: Context) -> Iterator[Cause]:
    """Find parameters that their driver would refuse, if the driver's package is installed."""
    for field_path, driver, block in _blocks(value):
        if (kind := entry_point(PARAMETERS, driver)) is None:
            continue
        for problem in block_problems(kind, block):
            # The driver combines the blocks of a class and a claim. So another block can satisfy a
            # check across fields, which has no path.
            if not problem.path and isinstance(block, dict):
                others = islice(context._blocks_of(driver), _MOST_OTHER_BLOCKS)
                if any(not block_problems(kind, other | block) for other in others):
                    continue
            hint = _as_list(kind, block, problem.path)
            path = ".".join(filter(None, (field_path, problem.path)))
            yield Cause(path, "InvalidParameters", problem.message + hint)


def _blocks(value: Any) -> Iterator[tuple[str, str, Any]]:
    """Yield the path, the driver and the parameters of each block of a class or a claim."""
    path, claim = _device_claim(value)
    configs = claim.config if claim else getattr(value.spec, "config", ())
    for index, opaque in enumerate(config.opaque for config in configs):
        if opaque and opaque.parameters:
            yield f"{path}.config[{index}].opaque.parameters", opaque.driver, opaque.parsed()


def _as_list(kind: Any, parameters: Any, name: str) -> str:
    """Return a hint to write the string parameter `name` as a list, if that makes it valid."""
    value = parameters.get(name) if isinstance(parameters, Mapping) else None
    if not isinstance(value, str):
        return ""
    items = [item.strip() for item in value.split(",")]
    problems = block_problems(kind, {**parameters, name: items})
    is_wrong = any(problem.path.partition("[")[0] in (name, "") for problem in problems)
    return "" if is_wrong else f"; write `{name}: {dump(items, inline=True)}`"


def _device_claim(value: Any) -> tuple[str, DeviceClaim | None]:
    """Return what a claim or template requests, with its path."""
    if isinstance(value, ResourceClaimTemplate):
        return "spec.spec.devices", value.spec.spec.devices
    if isinstance(value, ResourceClaim):
        return "spec.devices", value.spec.devices
    return "spec", None


@cache
def entry_point(group: str, driver: str) -> Any:
    """Load the entry point that a driver's package declares in this group.

    Returns None if there is none, or if it cannot be imported.
    """
    # This import takes 30 ms, and most runs do not need it.
    from importlib.metadata import entry_points

    try:
        return next((entry.load() for entry in entry_points(group=group, name=driver)), None)
    except (ImportError, AttributeError):
        return None


def _request_specs(value: object) -> Iterator[tuple[str, RequestSpec]]:
    """Iterate over the requests and subrequests of a claim or template with their paths."""
    path, claim = _device_claim(value)
    for index, request in enumerate(claim.requests if claim else ()):
        for position, option in enumerate(request.options):
            step = f".firstAvailable[{position}]" if request.first_available else ".exactly"
            yield f"{path}.requests[{index}]{step}", option.spec


def _check_tolerations(
    path: str, tolerations: Sequence[DeviceToleration], server: Version
) -> Iterator[Cause]:
    for index, toleration in enumerate(tolerations):
        taint = DeviceTaint(toleration.key, "NoExecute", toleration.value)
        is_covered = any(
            replace(other, operator="Exists").prevents_eviction(taint, server)
            for other in tolerations
        )
        if not toleration.effect and not is_covered:
            text = (
                "without effect, a claim can get devices with NoExecute taints, and then its pods"
                " are deleted; add a toleration with effect: NoExecute, or set effect: NoSchedule"
            )
            yield Cause(f"{path}[{index}]", "MissingEffect", text)


def _matching(selectors: Sequence[DeviceSelector], devices: _Devices) -> _Devices:
    return {
        name: device
        for name, device in devices.items()
        if all(evaluate(selector.expression, device) is True for selector in selectors)
    }


def _check_selectors(
    path: str,
    selectors: Sequence[DeviceSelector],
    devices: _Devices,
    all_devices: _Devices | None = None,
) -> Iterator[Cause]:
    """Yield warnings about selectors that read unguarded or misspelt names, fail, or match nothing.

    The selectors are evaluated on `devices`. The names that they read are compared with the names
    that `all_devices` publish, which defaults to `devices`.
    """
    published = _published_names(devices if all_devices is None else all_devices)
    for index, selector in enumerate(selectors):
        compiled = _compiled(selector.expression)
        if compiled is None:
            continue
        field = f"{path}[{index}].cel.expression"
        for name in guards.unguarded(compiled.root):
            # For a misspelt name, has() would only hide the mistake.
            if not _is_always_published(name) and not _is_misspelt(name, published):
                text = f"{name} is read without has(); a device that lacks it aborts the allocation"
                yield Cause(field, "UnguardedRead", text)
        yield from _check_names(field, guards.names_read(compiled.root), published)
        yield from _check_on_devices(field, selector.expression, devices)
        devices = _matching([selector], devices)


def _is_always_published(path: str) -> bool:
    match = guards.LEAF.match(path)
    return match is not None and match[3] in (entry_point(ATTRIBUTES, match[2]) or ())


# `attributes` or `capacity`, and a domain -> the names that devices have in it.
_Names = Mapping[tuple[str, str], set[str]]


def _is_misspelt(path: str, published: _Names) -> bool:
    match = guards.LEAF.match(path)
    return match is not None and any(_check_names("", [(match[1], match[2], match[3])], published))


def _published_names(devices: _Devices) -> _Names:
    names: dict[tuple[str, str], set[str]] = {}
    for device in devices.values():
        for group in ("attributes", "capacity"):
            for qualified in device[group]:
                domain, slash, name = qualified.rpartition("/")
                names.setdefault((group, domain if slash else device["driver"]), set()).add(name)
    return names


def _check_names(
    path: str, names: Iterable[tuple[str, str, str]], published: _Names
) -> Iterator[Cause]:
    """Find domains that cannot exist, and names that are probably misspelt."""
    for group, domain, name in names:
        if subdomain_problems(domain.lower()) or byte_count(domain) > MAX_DOMAIN_BYTES:
            text = f'{domain!r} is not a valid domain; write device.{group}["DOMAIN"].NAME'
            yield Cause(path, "NoSuchDomain", text)
        elif (group, domain) not in published:
            domains = [other for kind, other in published if kind == group]
            yield from _suggest(path, f"the domain {domain}", domain, domains)
        elif name not in published[group, domain]:
            yield from _suggest(path, name, name, published[group, domain])


def _suggest(path: str, what: str, name: str, known: Iterable[str]) -> Iterator[Cause]:
    similar = workloads.similar(name, known)
    if similar:
        yield Cause(path, "Misspelt", f"no device has {what}; did you mean `{similar}`?")


def _compiled(expression: str) -> Selector | None:
    try:
        return compile_stored(expression)
    except (CompileError, UnavailableError):
        return None


def _check_on_devices(field: str, expression: str, devices: _Devices) -> Iterator[Cause]:
    results = {name: evaluate(expression, device) for name, device in devices.items()}
    errors = [f"{name}: {result}" for name, result in results.items() if isinstance(result, str)]
    if errors:
        text = f"fails for {len(errors)} of {len(results)} devices; the first is {errors[0]}"
        yield Cause(field, "EvaluationFailed", text)
    if results and True not in results.values():
        yield Cause(field, "NoMatch", f"matches none of {len(results)} devices")


def _devices(slices: Iterable[ResourceSlice]) -> _Devices:
    specs = [resource_slice.spec for resource_slice in slices]
    return {
        f"{spec.driver}/{spec.pool.name}/{device.name}": selector_input(spec.driver, device)
        for spec in specs
        for device in spec.devices or ()
    }
