"""The number of event types, properties and codes in the kernel. ``inputid.codes`` has their names.

Source: include/uapi/linux/input-event-codes.h and input.h (EV_CNT, INPUT_PROP_CNT, KEY_CNT, ...).
"""

from __future__ import annotations

from inputid import codes

EV_CNT = 0x20
INPUT_PROP_CNT = 0x20
# Codes per event type. SW_CNT has grown twice since 2020, so this value leaves room for more.
CODE_COUNTS = {
    codes.EV_SYN: 0x10,
    codes.EV_KEY: 0x300,
    codes.EV_REL: 0x10,
    codes.EV_ABS: 0x40,
    codes.EV_MSC: 0x08,
    codes.EV_SW: 0x20,
    codes.EV_LED: 0x10,
    codes.EV_SND: 0x08,
    codes.EV_REP: 0x02,
    codes.EV_FF: 0x80,
}
# Effects of force feedback that a mirror has room for, as in drivers/input/ff-memless.c.
EFFECTS = 16
# Axes of the contacts on a touch surface, including ABS_MT_SLOT.
MULTITOUCH = range(codes.ABS_MT_SLOT, codes.ABS_MT_TOOL_Y + 1)
