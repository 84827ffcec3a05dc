package org.steelworks.core.job;

import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.id.JobId;

/** Builds the submission of a job. By default it has no owner, 1 to 4 workers, and a folder that is named after it. */
public final class TestJob {
    /** The fencing number of the scheduler that accepts the job. */
    public static final long FENCE = 3;

    private final String id;
    private String key;
    private String recipe = "";
    private String dir;
    private int priority;
    private int minWorkers = 1;
    private int maxWorkers = 4;
    private JobOwner owner;
    private Arithmetic arithmetic = Arithmetic.NEWEST;
    private String group;

    /** @param id begins with the job's kind, such as {@code sft-0001} */
    public TestJob(String id) {
        this.id = id;
        this.dir = "/" + id;
    }

    public TestJob key(String clientKey) {
        key = clientKey;
        return this;
    }

    public TestJob recipe(String text) {
        recipe = text;
        return this;
    }

    public TestJob dir(String folder) {
        dir = folder;
        return this;
    }

    public TestJob priority(int value) {
        priority = value;
        return this;
    }

    public TestJob workers(int min, int max) {
        minWorkers = min;
        maxWorkers = max;
        return this;
    }

    public TestJob owner(JobOwner token) {
        owner = token;
        return this;
    }

    public TestJob arithmetic(Arithmetic version) {
        arithmetic = version;
        return this;
    }

    public TestJob group(String name) {
        group = name;
        return this;
    }

    public JobId submitTo(JobTable table) {
        table.apply(submitted(FENCE, 0));
        return new JobId(id);
    }

    public JobEvent.Submitted submitted(long fence, long atMs) {
        String kind = id.substring(0, id.indexOf('-'));
        return new JobEvent.Submitted(
                fence,
                atMs,
                id,
                key,
                "digest",
                id,
                kind,
                recipe,
                dir,
                priority,
                100,
                minWorkers,
                maxWorkers,
                owner,
                null,
                group,
                false,
                true,
                arithmetic);
    }
}
