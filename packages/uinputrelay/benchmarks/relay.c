/*
 * Two programs for bench_relay.py, in one file.
 *
 *   relay NODE FD MIRROR           a minimal relay: print MIRROR; read a batch of events, write it
 *   drive FD NODE RATE SECONDS     write frames into uinput FD at RATE events/s, read them from NODE,
 *                                  print how many arrived and the latency
 *   rest FD NODE RATE SECONDS      the same for a gamepad that nobody touches
 *
 * A frame is ABS_X, ABS_Y, MSC_SCAN (its number) and SYN_REPORT. A translation drops MSC_SCAN, so
 * the number also follows from the two axes.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/input.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* Stop reading when no frame has arrived for this long after the last one was sent. */
#define QUIET_MS 400

static int relay(const char *node, int out, const char *mirror)
{
	struct input_event batch[64];
	int in = open(node, O_RDONLY);
	ssize_t got;

	if (in < 0)
		return perror(node), 1;
	puts(mirror);
	fflush(stdout);
	while ((got = read(in, batch, sizeof batch)) > 0)
		if (write(out, batch, got) != got)
			return perror("write"), 1;
	return 0;
}

static long long now(void)
{
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1000000000LL + t.tv_nsec;
}

static long long *sent, *seen;
static long frames;
static int reader_fd;
static volatile int all_sent;

static void *read_all(void *unused)
{
	struct input_event batch[64];
	struct pollfd poll_fd = { reader_fd, POLLIN, 0 };
	long x = 0, y = 0, scan = -1;

	(void)unused;
	while (poll(&poll_fd, 1, QUIET_MS) > 0 || !all_sent) {
		ssize_t got = poll_fd.revents ? read(reader_fd, batch, sizeof batch) : 0;
		long long at = now();
		for (ssize_t i = 0; i < got / (ssize_t)sizeof *batch; i++) {
			if (batch[i].type == EV_MSC)
				scan = batch[i].value;
			if (batch[i].type == EV_ABS)
				*(batch[i].code == ABS_X ? &x : &y) = batch[i].value;
			if (batch[i].type != EV_SYN || batch[i].code != SYN_REPORT)
				continue;
			long number = scan >= 0 ? scan : (y - x + 255) % 255 * 256 + x;

			if (number < frames)
				seen[number] = at;
			scan = -1;
		}
	}
	return NULL;
}

static int by_size(const void *a, const void *b)
{
	long long x = *(const long long *)a, y = *(const long long *)b;
	return (x > y) - (x < y);
}

/* With `is_resting`, the stick only trembles around its centre. */
static int drive(int out, const char *node, long rate, long seconds, int is_resting)
{
	pthread_t reader;
	long long start;
	long got = 0;

	frames = rate / 4 * seconds;
	sent = calloc(frames, sizeof *sent);
	seen = calloc(frames, sizeof *seen);
	reader_fd = open(node, O_RDONLY);
	if (reader_fd < 0)
		return perror(node), 1;
	pthread_create(&reader, NULL, read_all, NULL);
	start = now();
	for (long n = 0; n < frames; n++) {
		long long at = start + n * 4000000000LL / rate;
		struct timespec until = { at / 1000000000LL, at % 1000000000LL };
		struct input_event frame[4] = {
			{ .type = EV_ABS, .code = ABS_X, .value = is_resting ? 127 + n % 2 : n % 256 },
			{ .type = EV_ABS, .code = ABS_Y, .value = is_resting ? 127 + n % 3 : n % 255 },
			{ .type = EV_MSC, .code = MSC_SCAN, .value = n },
			{ .type = EV_SYN, .code = SYN_REPORT },
		};
		clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL);
		sent[n] = now();
		if (write(out, frame, sizeof frame) != sizeof frame)
			return perror("write"), 1;
	}
	all_sent = 1;
	pthread_join(reader, NULL);
	for (long n = 0; n < frames; n++)
		if (seen[n])
			sent[got++] = seen[n] - sent[n];
	qsort(sent, got, sizeof *sent, by_size);
	printf("{\"frames\": %ld, \"seen\": %ld, \"p50\": %lld, \"p99\": %lld}\n", frames, got,
	       got ? sent[got / 2] : -1, got ? sent[got * 99 / 100] : -1);
	return 0;
}

int main(int argc, char **argv)
{
	if (argc == 5 && !strcmp(argv[1], "relay"))
		return relay(argv[2], atoi(argv[3]), argv[4]);
	if (argc == 6 && (!strcmp(argv[1], "drive") || !strcmp(argv[1], "rest")))
		return drive(atoi(argv[2]), argv[3], atol(argv[4]), atol(argv[5]),
			     !strcmp(argv[1], "rest"));
	fprintf(stderr, "usage: relay NODE FD MIRROR | {drive|rest} FD NODE RATE SECONDS\n");
	return 2;
}
