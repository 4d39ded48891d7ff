/*
 * Copy whole frames from an input node to its mirror. `thread.py` calls this.
 *
 * For nearly every frame there is nothing to decide, and running the Python interpreter takes longer
 * than the copy. This function returns as soon as there is something to decide.
 */
#include <linux/input.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#define BATCH 64

struct counters {
	unsigned long long reads, events, frames;
};

/* Positions from `low` to `high` are reported as `centre`. Three zeros therefore change nothing. */
struct dead_zone {
	long long low, high, centre;
};

/* The events that a person has caused. `use.py` explains this, and has the same rule. */
struct uses {
	unsigned long long count;
	struct {
		long long position, noise;
	} axes[ABS_CNT];
};

/* The presses on a gamepad. `presses.py` explains this, and has the same rule. */
struct presses {
	unsigned long long count;
	long long is_awaited, trigger_buttons[2];
	struct {
		long long rest, reach, was_at_rest;
	} axes[ABS_CNT];
};

/* `translation.py` explains these two, and has the same formula. */
struct control {
	long long type, code, low, high;
};

struct rule {
	struct control source, target;
};

/* The most rules that apply to one event: a trigger moves an axis and a button. */
#define RULES_PER_EVENT 2

/* Return the number of frames, or 0 if events were lost or the last frame is unfinished. */
static int whole_frames(const struct input_event *events, int count)
{
	int frames = 0;

	for (int i = 0; i < count; i++) {
		if (events[i].type != EV_SYN)
			continue;
		if (events[i].code == SYN_DROPPED)
			return 0;
		frames += events[i].code == SYN_REPORT;
	}
	return events[count - 1].type == EV_SYN && events[count - 1].code == SYN_REPORT ? frames : 0;
}

static void apply_dead_zones(const struct dead_zone *zones, struct input_event *events, int count)
{
	for (struct input_event *event = events; event < events + count; event++) {
		if (event->type != EV_ABS || event->code >= ABS_CNT)
			continue;
		const struct dead_zone *zone = &zones[event->code];

		if (zone->low <= event->value && event->value <= zone->high)
			event->value = zone->centre;
	}
}

static void count_uses(struct uses *uses, const struct input_event *events, int count)
{
	for (const struct input_event *event = events; event < events + count; event++) {
		if (event->type == EV_KEY || event->type == EV_REL)
			uses->count++;
		if (event->type != EV_ABS || event->code >= ABS_CNT)
			continue;
		if (llabs(event->value - uses->axes[event->code].position) > uses->axes[event->code].noise) {
			uses->axes[event->code].position = event->value;
			uses->count++;
		}
	}
}

/* Count the presses. Return whether there is one, or another event of a key. */
static int count_presses(struct presses *presses, const struct input_event *events, int count)
{
	unsigned long long before = presses->count;
	int has_key = 0;

	for (const struct input_event *event = events; event < events + count; event++) {
		if (event->type == EV_KEY) {
			has_key = 1;
			presses->count += event->value == 1 &&
					  event->code != presses->trigger_buttons[0] &&
					  event->code != presses->trigger_buttons[1];
		}
		if (event->type != EV_ABS || event->code >= ABS_CNT)
			continue;
		long long distance = llabs(event->value - presses->axes[event->code].rest);

		if (distance > presses->axes[event->code].reach) {
			presses->count += presses->axes[event->code].was_at_rest;
			presses->axes[event->code].was_at_rest = 0;
		} else if (distance <= presses->axes[event->code].reach / 2) {
			presses->axes[event->code].was_at_rest = 1;
		}
	}
	return has_key || presses->count != before;
}

static int scale(const struct rule *rule, long long value)
{
	const struct control *source = &rule->source, *target = &rule->target;
	unsigned long long span = source->high - source->low, distance = 0;

	if (value > source->low)
		distance = (value < source->high ? value : source->high) - source->low;
	return target->low + (long long)((distance * (target->high - target->low) + span / 2) / span);
}

/* Write the events to the mirror, translated if there are `rules`. Return whether that worked. */
static int write_events(int mirror, const struct rule *rules, const struct input_event *events,
			int count)
{
	struct input_event translated[BATCH * RULES_PER_EVENT];
	int length = 0;

	for (const struct input_event *event = events; rules && event < events + count; event++) {
		int end = length + RULES_PER_EVENT;

		if (event->type == EV_SYN)
			translated[length++] = *event;
		for (const struct rule *rule = rules; rule->source.type && length < end; rule++) {
			if (rule->source.code != event->code || rule->source.type != event->type)
				continue;
			translated[length] = *event;
			translated[length].type = rule->target.type;
			translated[length].code = rule->target.code;
			translated[length++].value = scale(rule, event->value);
		}
	}
	ssize_t size = (rules ? length : count) * sizeof *events;

	return write(mirror, rules ? translated : events, size) == size;
}

/*
 * `epoll` has the node, edge-triggered, and a descriptor that ends the copying. `zones` is NULL, or
 * has ABS_CNT elements. `events` has room for BATCH events. `uses` and `presses` can be NULL.
 * `rules` is NULL, or ends with an element of zeros.
 *
 * Return the size in bytes of the events that were read but not copied. That is 0 if the other
 * descriptor is readable, after a signal, and after an error, which the caller's next read repeats.
 */
int forward(int epoll, int node, int mirror, const struct dead_zone *zones,
	    struct input_event *events, struct counters *counters, struct uses *uses,
	    const struct rule *rules, struct presses *presses)
{
	struct epoll_event ready[2];

	/* No timeout: for each frame, the kernel would start a timer and cancel it. */
	while (epoll_wait(epoll, ready, 2, -1) == 1 && ready[0].data.fd == node) {
		ssize_t size = read(node, events, BATCH * sizeof *events);
		int count = size / (ssize_t)sizeof *events;

		if (count <= 0)
			return 0;
		if (zones)
			apply_dead_zones(zones, events, count);
		int frames = whole_frames(events, count);

		if (!frames)
			return size;
		if (presses && count_presses(presses, events, count) && presses->is_awaited)
			return size;
		if (!write_events(mirror, rules, events, count))
			return size;
		if (uses)
			count_uses(uses, events, count);
		counters->reads++;
		counters->events += count;
		counters->frames += frames;
		/* More events may be queued, and the node would only be reported for new ones. */
		if (count == BATCH) {
			ready[0].events = EPOLLIN | EPOLLET;
			epoll_ctl(epoll, EPOLL_CTL_MOD, node, &ready[0]);
		}
	}
	return 0;
}
