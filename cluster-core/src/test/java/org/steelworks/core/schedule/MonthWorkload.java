package org.steelworks.core.schedule;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;

/** Thirty days of jobs from five owners for 64 workers. Arrivals are uniformly random, and the total work sets the load. */
final class MonthWorkload {
    static final int WORKERS = 64;
    static final long SECONDS = 30 * 86_400;

    /** @param work in worker-seconds. A job's speed is proportional to its workers */
    record Arrival(long atSeconds, String owner, int priority, int min, int max, long work) {
        boolean isShort() {
            return work / max <= 1800;
        }
    }

    private MonthWorkload() {}

    static List<Arrival> generate(long seed, double load) {
        Random random = new Random(seed);
        List<Arrival> jobs = new ArrayList<>();
        for (long work = 0;
                work < load * WORKERS * SECONDS;
                work = jobs.stream().mapToLong(Arrival::work).sum()) {
            long at = random.nextLong(SECONDS);
            String owner = "owner-" + random.nextInt(5);
            int kind = random.nextInt(100);
            if (kind < 3) {
                // pretraining: half a day to two days on the whole cluster
                jobs.add(new Arrival(at, owner, 0, 8, 64, 64 * random.nextLong(12 * 3600, 48 * 3600)));
            } else if (kind < 7) {
                // a run of a fixed size
                int size = 16 << random.nextInt(2);
                jobs.add(new Arrival(at, owner, 0, size, size, size * random.nextLong(2 * 3600, 12 * 3600)));
            } else if (kind < 27) {
                // fine-tuning with the default range of workers
                jobs.add(new Arrival(at, owner, 0, 1, 8, 8 * random.nextLong(3600, 6 * 3600)));
            } else if (kind < 35) {
                // a sweep
                jobs.addAll(Collections.nCopies(
                        random.nextInt(6, 13), new Arrival(at, owner, 0, 1, 4, 4 * random.nextLong(600, 3600))));
            } else {
                // a short experiment, of which one in ten is urgent
                int max = 1 << random.nextInt(4);
                jobs.add(new Arrival(
                        at, owner, random.nextInt(10) == 0 ? 100 : 0, 1, max, max * random.nextLong(120, 1800)));
            }
        }
        jobs.sort(Comparator.comparingLong(Arrival::atSeconds));
        return jobs;
    }
}
