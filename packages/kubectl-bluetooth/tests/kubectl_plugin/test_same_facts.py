"""The web page reads no pods, and plans the same steps as the plugin all the same."""

import random

import pytest
from kubectl_bluetooth.model.forecast.turn import to_play

from .household import App, as_the_page_sees, forecast_of, household, stopped


def answer(cluster):
    found = forecast_of(cluster)
    return "refused" if found.obstacle else [*map(str, to_play(cluster, found).moves)]


def test_no_restart_is_planned_for_a_player_1_who_can_be_replaced():
    home = household("blue red:off", game=App("2", has="red blue", can_exchange=True))
    assert answer(as_the_page_sees(home)) == answer(home) == []


@pytest.mark.parametrize("is_cordoned", [False, True])
def test_generated_households(is_cordoned):
    nodes = {"den": {"metadata": {"name": "den"}, "spec": {"unschedulable": is_cordoned}}}
    for seed in range(100):
        draw = random.Random(seed)
        pads = draw.sample(["red", "blue", "green", "pink"], draw.randint(1, 4))
        marks = {pad: draw.choice(["", "", ":off"]) for pad in pads}
        listed = " ".join(pad + marks[pad] for pad in sorted(pads, key=marks.get))
        wishes = {name: draw.choice("124") for name in ("kodi", "game")}
        running = draw.choice(list(wishes))
        has = " ".join(draw.sample(pads, min(len(pads), int(wishes[running]))))
        apps = {name: stopped(wish, can_exchange=True) for name, wish in wishes.items()}
        apps[running] = App(wishes[running], has=has, can_exchange=True)
        for app in apps.values():
            app.screen = draw.choice(["", "tv", "tv", "desk"])
        home = household(listed, nodes, **apps)
        assert answer(as_the_page_sees(home)) == answer(home), seed
        assert (answer(home) == "refused") is is_cordoned, seed
