"""Programs that share a screen: what `use` asks and stores, and what `switch` and Play then close.

The expectations of the stories are model-labelled.
"""

import argparse
import re
from dataclasses import replace

import pytest
from kubectl_bluetooth.arguments import values
from kubectl_bluetooth.cluster import page_rights
from kubectl_bluetooth.commands import switch
from kubectl_bluetooth.commands.doctor.workloads import findings
from kubectl_bluetooth.commands.use import command, screen_choice
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.forecast.turn import to_play
from kubectl_bluetooth.model.workloads import SCREEN

from .household import (
    DRIVER,
    GAME,
    NAMES,
    App,
    Home,
    Person,
    as_the_page_sees,
    forecast_of,
    household,
    stopped,
    words,
)
from .test_forecast import nodes, on_node
from .test_keyboards import House
from .test_turns import DELETES, FLUX, OWNED, RETAIN, TV, check, home, run, switching  # noqa: F401

DEN, ATTIC = on_node("den"), on_node("attic")


class Rooms(Home):
    """A household with a DeviceClass for the pads of the den, and one for those of the children."""

    def objects(self):
        cluster = super().objects()
        for name, pads in (("den", ("red", "blue")), ("kids", ("green", "pink"))):
            addresses = ", ".join(f'"{NAMES[pad].upper().replace("-", ":")}"' for pad in pads)
            cel = {"expression": f'device.attributes["{DRIVER}"].address in [{addresses}]'}
            spec = {"selectors": [{"cel": cel}]}
            cluster.others.append({"kind": "DeviceClass", "metadata": {"name": name}, "spec": spec})
        return cluster


class Truthful(Person):
    """Answers yes if all programs in a question are on the television."""

    def __init__(self, on_television):
        super().__init__("y")
        self._on_television = on_television

    def ask(self, question):
        return "y" if set(re.findall(r"/([a-z]+)", question)) <= self._on_television else "n"


def story(pads, stops, gets, *, shares=None, unasked="", forbidden="", restarts=False, **apps):
    """The first program is started. It `stops` others, and then has the pads `gets`.

    It `shares` the television with the programs that it stops, unless that is stated. The `unasked`
    programs were set up without a terminal, and the user has no rights over the `forbidden` ones.
    """
    television = {next(iter(apps)), *(stops if shares is None else shares).split()}
    return pads, apps, television, unasked.split(), forbidden.split(), (stops, restarts, gets)


def hass(wish, has):
    return App(f"{wish} reader", has, namespace="home")


GAME_FOR_TWO = {"game": stopped("2")}
KODI = App("red blue kiosk", "red blue")
CHILDREN = App("green", "green")
TILL = App("scanner reader", "scanner")
STORIES = {
    "the manual's example": story("red blue", "kodi", "red blue", **GAME_FOR_TWO, kodi=KODI),
    "all pads are off, two are absent friends', and Kodi has its own namespace": story("red:off blue:off ben:off spare:off", "kodi", "red blue", **GAME_FOR_TWO, kodi=replace(KODI, namespace="parents")),
    "the same in one namespace": story("red:off blue:off ben:off spare:off", "kodi", "red blue", **GAME_FOR_TWO, kodi=KODI),
    "a pad fell asleep in Kodi, and a spare is off": story("red blue:off spare:off", "kodi", "red blue", **GAME_FOR_TWO, kodi=App("blue kiosk", "blue")),
    "three pads are on, and Kodi names one": story("red blue spare", "kodi", "red blue", **GAME_FOR_TWO, kodi=App("blue kiosk", "blue")),
    "the game happens not to have Kodi's pad": story("red spare blue", "game", "blue", kodi=stopped("blue kiosk"), game=App("2", "red spare")),
    "Kodi names a free pad and the remote": story("red blue:off tv", "game", "blue tv", kodi=stopped("blue tv kiosk"), game=App("1", "red")),
    "two games for one player, and two pads": story("red blue", "doom", "red", game=stopped(), doom=App("1", "red")),
    "a friend's pad was paired after Kodi's start": story("red:off blue:off ben:off tv", "kodi", "red", game=stopped(), kodi=App("tv 4", "tv red blue")),
    "Kodi has only the remote": story("red blue tv", "game", "tv", kodi=stopped("kiosk"), game=App("2", "red blue")),
    "the same on another screen": story("red blue tv", "", "red blue", **GAME_FOR_TWO, kodi=App("kiosk", "tv")),
    "a third program waits for a pad that Kodi releases": story("red blue green", "doom kodi", "red blue", **GAME_FOR_TWO, kodi=App("4", "red blue green"), doom=App("green")),
    "the game has its players, and Kodi was left running": story("red blue green", "kodi", "red blue", game=App("2", "red blue"), kodi=App("green kiosk", "green")),
    "the same, and a free pad is off": story("red tv spare:off", "kodi", "red", game=App("4", "red"), kodi=App("kiosk", "tv")),
    "the game lacks a player whose pad Kodi has": story("red blue", "kodi", "red blue", restarts=True, game=App("2", "red"), kodi=App("blue kiosk", "blue")),
    "two rooms, and each game names its pads": story("red blue green pink", "", "red blue", game=stopped("red blue"), doom=App("green pink", "green pink")),
    "two rooms with a DeviceClass each": story("green pink red:off blue:off", "", "red blue", game=stopped("2", device_class="den"), doom=App("2", "green pink", device_class="kids")),
    "two rooms, and four pads are on": story("green pink red blue", "", "red blue", **GAME_FOR_TWO, doom=App("2", "green pink")),
    "two rooms, and this room's pads are off": story("green pink red:off blue:off", "", "red blue", **GAME_FOR_TWO, doom=App("2", "green pink")),
    "two rooms, and the children's game names its pad": story("green red blue", "", "red blue", **GAME_FOR_TWO, doom=CHILDREN),
    "the children start that game": story("red blue green", "", "green", doom=stopped("green"), game=App("2", "red blue")),
    "the children's pad sleeps": story("green:off red:off blue:off", "", "red blue", **GAME_FOR_TWO, doom=CHILDREN),
    "the only pads are carried over from the children's room": story("red blue", "doom", "red blue", shares="", **GAME_FOR_TWO, doom=App("2", "red blue")),
    "Kodi's remote is free, and Home Assistant has a button": story("button tv", "", "tv", kodi=stopped("kiosk"), hass=hass("button", "button")),
    "Kodi's remote sleeps, and a barcode scanner is on": story("scanner tv:off", "", "tv", kodi=stopped("kiosk"), till=TILL),
    "the browser has the remote, and Home Assistant a button": story("button:off tv:off", "browser", "tv", kodi=stopped("kiosk"), browser=App("kiosk", "tv"), hass=App("button reader", "button")),
    "the browser has the remote, and an old keyboard is free": story("tv keys:off", "browser", "tv", kodi=stopped("kiosk"), browser=App("kiosk", "tv")),
    "the same, and Kodi names the remote": story("tv keys:off", "browser", "tv", kodi=stopped("tv"), browser=App("kiosk", "tv")),
    "a reader whose button sleeps starts beside a game": story("red blue button:off", "", "button", hass=stopped("reader"), game=App("2", "red blue")),
    "a reader starts beside a game and a scanner": story("red scanner button", "", "button", hass=stopped("reader"), game=App("1", "red"), till=TILL),
    "a game starts beside a button and a scanner": story("button scanner red:off", "", "red", game=stopped("4"), hass=hass("button", "button"), till=TILL),
    "Home Assistant has a small gamepad as its buttons": story("red blue spare:off", "", "red blue", **GAME_FOR_TWO, hass=hass("spare", "spare")),
    "the same, and that gamepad is reserved": story("red blue spare:off:@home", "", "red blue", **GAME_FOR_TWO, hass=hass("spare", "spare")),
    "the same, and all pads are off": story("red:off blue:off spare:off", "", "red blue", **GAME_FOR_TWO, hass=hass("spare", "spare")),
    "the same, and only that gamepad is on": story("spare red:off blue:off", "", "red blue", **GAME_FOR_TWO, hass=hass("spare", "spare")),
    "each game is kept on its own node": story("red:off green:attic", "", "red", game=stopped("2", pod=DEN), doom=App("2", "green", pod=ATTIC)),
    "Kodi has this room's pad, and a game runs in the attic": story("red:off spare:off green:attic", "kodi", "red spare", game=stopped("2", pod=DEN), kodi=App("red kiosk", "red"), doom=App("2", "green", pod=ATTIC)),
    "one pad is free here, and two play in the attic": story("red green:attic pink:attic", "", "red", **GAME_FOR_TWO, doom=App("2", "green pink")),
    "Kodi has moved to the attic with the name of its screen": story("red blue green:attic", "", "red blue", game=stopped("2", pod=DEN, **TV), kodi=App("2", "green", pod=ATTIC, **TV)),
    "the same while it waits there": story("red blue tv:attic", "", "red blue", game=stopped("2", pod=DEN, **TV), kodi=App("2", pod=ATTIC, **TV)),
    "the game's pad is off, and a pad is on in the attic": story("red:off tv green:attic", "kodi", "red", game=App("1", "red"), kodi=App("kiosk", "tv")),
    "another tenant's game has reserved pads": story("green:@other red:off", "", "red", **GAME_FOR_TWO, doom=App("2", "green", namespace="other")),
    "another tenant's game may not be stopped": story("green red", "", "red", forbidden="doom", **GAME_FOR_TWO, doom=App("1", "green", namespace="other")),
    "the same, and the own pad is off": story("green red:off", "", "red", forbidden="doom", game=stopped(), doom=App("1", "green", namespace="other")),
    "an administrator switches beside that tenant": story("green red", "", "red", game=stopped(), doom=App("1", "green", namespace="other")),
    "that tenant has copied the name of the screen": story("green red", "kodi", "red", forbidden="doom", game=stopped("2", **TV), kodi=App("1", "red", **TV), doom=App("1", "green", namespace="other", **TV)),
    "an operator owns the program with the second pad": story("red blue", "", "red", **GAME_FOR_TWO, kodi=App("blue", "blue", metadata=OWNED)),
    "a restart for a friend's pad, beside the children's game": story("red blue green", "", "red blue", restarts=True, game=App("2", "red"), doom=CHILDREN),
    "a restart for a pad that is off, beside the children's game": story("blue green red:off", "", "blue", restarts=True, game=App("1", "red"), doom=CHILDREN),
    "the game runs alone already": story("red blue spare:off", "", "red blue", shares="kodi", game=App("2", "red blue"), kodi=stopped("red kiosk")),
    "all pads are off, and one is spare": story("red:off spare:off", "game", "red", kodi=stopped(), game=App("1", "red")),
    "two games are streamed to different places": story("red blue", "", "blue", game=stopped(), doom=App("1", "red")),
    "two of three programs run, and a pad is free": story("red blue green tv", "doom kodi", "red", game=stopped(), doom=App("1", "green"), kodi=App("blue tv kiosk", "blue tv")),
    "Flux applies both programs without a screen": story("red:off blue:off ben:off", "kodi", "red blue", unasked="game kodi", game=stopped("2", metadata=FLUX), kodi=replace(KODI, metadata=FLUX)),
    "a game for another room joins two programs without a screen": story("red blue green", "kodi", "red blue", unasked="game kodi", **GAME_FOR_TWO, kodi=App("2", "red blue"), doom=stopped("green")),
}  # fmt: skip


def set_up(house, order, television, unasked):
    """Add the programs one after another, with true answers to the questions of `use`."""
    for count, name in enumerate(order, 1):
        if name not in unasked:
            now = Rooms(
                house.pads, house.nodes, **{it: house.apps[it] for it in order[:count]}
            ).look()
            options = command.Options(name)
            found = forecast_of(now, name)
            screens = screen_choice.choose(house, Truthful(television), now, found, options)
            for workload, screen in screens.items():
                house.apps[workload.name].screen = screen


@pytest.mark.parametrize("step", [1, -1], ids=["set up first", "set up last"])
@pytest.mark.parametrize("case", STORIES.values(), ids=STORIES)
def test_what_switch_and_play_close(run, monkeypatch, case, step):  # noqa: F811
    pads, apps, television, unasked, forbidden, expected = case
    monkeypatch.setattr(switch, "_plays", lambda *_: True)
    house = Rooms(pads, nodes(), **apps)
    set_up(house, sorted([*apps][::step], key=lambda it: it not in unasked), television, unasked)
    house.forbidden = forbidden
    name = next(iter(apps))
    before = house.look()

    options = switch.Options([name], yes=True)
    changes, status, said = run(lambda: house, None, lambda *both: switch.switch(*both, options))
    ended = set(re.findall(r"(?:stop|restart) (\w+)", changes))
    is_started = f"start {name}" in changes
    gets = (
        words(forecast_of(house.look(), name).alone.controllers) if is_started else apps[name].has
    )
    assert (status, " ".join(sorted(ended - {name})), name in ended, gets) == (0, *expected), said

    page = as_the_page_sees(before, [it for it in before.workloads if it.name in forbidden])
    turn = to_play(page, forecast_of(page, name))
    assert " ".join(sorted(other.name for other in turn.stopped_others)) == expected[0]


def beside(kodi, pads="red tv", game=None, **more):
    """The game and Kodi are on one screen."""
    return home(pads, game=replace(game or stopped(), **TV), kodi=replace(kodi, **TV), **more)


REMOTE = App("kiosk", "tv")
LEFT = "kodi goes on running on the same screen"
# The household and the answers -> the changes, the exit status, and a pattern.
SWITCHES = {
    "it asks first": (beside(REMOTE), "n", "", 3, "Stop .*kodi, which is on the same screen.*not saved"),
    "a script needs --yes": (beside(REMOTE), None, "", 3, "Add --yes"),
    "Kodi would lose its volumes": (beside(replace(REMOTE, **DELETES)), None, "start game 1", 0, f"{LEFT}.*{RETAIN}"),
    "an operator owns Kodi": (beside(replace(REMOTE, metadata=OWNED)), None, "start game 1", 0, f"{LEFT}.*the Game a"),
    "Kodi has an autoscaler": (beside(REMOTE, autoscaled=["kodi"]), None, "start game 1", 0, f"{LEFT}.*ScaledObject"),
    "the user may not stop Kodi": (beside(REMOTE, forbidden=["kodi"]), None, "start game 1", 0, f"{LEFT}.*Forbidden"),
    "the same while the game runs": (beside(REMOTE, game=App(has="red"), forbidden=["kodi"]), None, "", 0, LEFT),
    "it keeps a pad that is on": (beside(App("blue", "blue"), "red blue", stopped("2"), forbidden=["kodi"]), None, "start game 1", 0, "without blue .*, which stays with .*kodi"),
    "the game needs its pad, but it would lose its volumes": (beside(App(has="red", **DELETES)), "y", "", 3, RETAIN),
    "an operator owns the running game": (beside(App(has="blue"), "red blue", App("2", "red", metadata=OWNED)), "y", "stop kodi", 0, ""),
    "the forecast is only a guess": (beside(REMOTE, game=stopped(claim={"constraints": [{}]})), "y", "stop kodi, start game 1", 0, "not known"),
}  # fmt: skip


@pytest.mark.parametrize("case", SWITCHES.values(), ids=SWITCHES)
def test_switch_asks_and_names_what_it_may_not_close(run, case):  # noqa: F811
    make, answers, *expected = case
    check(run(make, answers, switching()), *expected)


def test_the_way_back_starts_only_the_program_that_has_played(run):  # noqa: F811
    result = run(beside(REMOTE, doom=App("kiosk", **TV)), "yy", switching(), gets="")
    check(result, "stop doom, stop kodi, start game 1, stop game, start kodi 1", 3, "Go back to")


def using(**options):
    given = replace(command.Options("game", Selection(players=2), timeout=0), **options)
    return lambda kubectl, terminal: command.use(kubectl, terminal, given)


def house(pads="red blue tv", *, forbidden=(), game=None, **others):
    def make():
        made = House(pads, nodes=nodes(), game=game or App(has="red", pod=DEN), **others)
        made.forbidden = forbidden
        return made

    return make


BOTH = "put game on games.game, put kodi on games.game"
ALONE = {"selection": Selection(), "screen": "tv"}
SILENT = r"\A(?!.*share a screen)"
# The household, the answers and the options -> the changes, the exit status, and a pattern.
USES = {
    "the first program": (house(), "y", {}, "", 0, SILENT),
    "yes": (house(kodi=REMOTE), "yy", {}, f"stop game, {BOTH}", 0, "switch deployment/game.*share a screen with deployment games/kodi.*not saved is lost"),
    "yes, but the game must not stop": (house(kodi=REMOTE), "yn", {}, "", 3, "Nothing was changed"),
    "yes, and Kodi is stopped": (house(kodi=stopped("kiosk")), "y", {}, BOTH, 0, ""),
    "yes, and Kodi waits": (house("red tv", kodi=App("red")), "yy", {}, f"stop kodi, {BOTH}", 0, ""),
    "yes, but the game would lose its volumes": (house(game=App(has="red", **DELETES), kodi=REMOTE), "y", {"workload": "statefulset/game"}, BOTH, 0, f"game goes on running.*{RETAIN}"),
    "yes for two running programs": (house(doom=App(has="blue"), kodi=REMOTE), "yyy", {}, "stop kodi, stop game, put game on games.game, put doom on games.game, put kodi on games.game", 0, ""),
    "yes for a screen with two programs": (house(doom=stopped(**TV), kodi=stopped(**TV)), "y", {}, "put game on tv", 0, "with deployment games/doom and deployment games/kodi"),
    "no": (house(kodi=REMOTE), "n", {}, "put game on games.game", 0, ""),
    "no, and the name is taken": (house(kodi=replace(REMOTE, screen="games.game")), "n", {}, "put game on games.game-2", 0, ""),
    "no, and Kodi has the only pad": (house("red", game=App(), kodi=App(has="red")), "n", {}, "", 3, "in use by .*kodi"),
    "it has a screen already": (house(game=App(has="red", **TV), kodi=REMOTE), "y", {}, "", 0, SILENT),
    "Kodi is on another node": (house("red tv:attic", kodi=REMOTE), "y", {}, "", 0, SILENT),
    "the user may not label Kodi": (house(kodi=REMOTE, forbidden=["kodi"]), "y", {}, "", 0, SILENT),
    "Flux applies Kodi": (house(kodi=stopped(metadata=FLUX)), "y", {}, f"{BOTH} --field-manager=flux-client-side-apply", 0, ""),
    "a dry run": (house(kodi=REMOTE), "y", {"dry_run": True}, "", 0, SILENT),
    "a script": (house(kodi=REMOTE), None, {}, "", 0, SILENT),
    "a script stops nothing": (house(kodi=replace(REMOTE, **TV)), None, TV, "put game on tv", 0, "one screen with .*kodi.*switch deployment/game"),
}  # fmt: skip


@pytest.fixture
def without_page(monkeypatch):
    monkeypatch.setattr(page_rights, "steps_to_grant", lambda *_: [])
    monkeypatch.setattr(page_rights, "steps_to_revoke", lambda *_: [])


@pytest.mark.parametrize("case", USES.values(), ids=USES)
def test_use_asks_once_and_leaves_one_program_running(run, without_page, case):  # noqa: F811
    make, answers, options, *expected = case
    check(run(make, answers, using(**options)), *expected)


ONLY_SCREEN = {
    "it corrects an answer": ({}, "put game on tv", 0, "one screen with .*kodi"),
    "a dry run": ({"dry_run": True}, "", 0, "Put .*game on the screen tv"),
    "-o yaml": ({"output": "yaml"}, "", 0, rf"\A# Add this(?!.*ResourceClaim).*{SCREEN}: tv"),
    "--undo": ({"undo": True}, "", 2, "needs only the workload"),
}


@pytest.mark.parametrize("case", ONLY_SCREEN.values(), ids=ONLY_SCREEN)
def test_the_option_alone_changes_nothing_else(run, case):  # noqa: F811
    options, *expected = case
    made = house(game=App("4", "red", screen="desk"), kodi=replace(REMOTE, **TV))()
    check(run(lambda: made, "y", using(**ALONE, **options)), *expected)
    assert made.written == []


def test_the_printed_patch_has_the_screen_and_undo_removes_it(run, without_page):  # noqa: F811
    made = house(game=App(has="red", **TV))()
    check(run(lambda: made, None, using(output="yaml")), "", 0, f"ResourceClaim.*{SCREEN}: tv")
    check(run(lambda: made, None, using(selection=Selection(), undo=True)), "", 0, "off its screen")
    assert f'"labels": {{"{SCREEN}": null}}' in made.written[0]


@pytest.mark.parametrize("name", ["", "Living Room", "tv-", "a" * 64, "tv\n", "küche"])
def test_a_name_that_no_label_can_hold_is_refused(name):
    with pytest.raises(argparse.ArgumentTypeError, match="such as living-room"):
        values.screen(name)


@pytest.mark.parametrize(
    ("kodi", "status", "advice"), [(stopped("kiosk"), "ok", ""), (REMOTE, "warning", GAME.switch)]
)
def test_doctor_shows_the_screen(kodi, status, advice):
    cluster = household("red tv", game=App(has="red", **TV), kodi=replace(kodi, **TV))
    text = "The screen tv is for deployment games/game and deployment games/kodi."
    (found,) = (finding for finding in findings(cluster) if finding.text.startswith(text))
    assert (found.status, found.command) == (status, advice)
