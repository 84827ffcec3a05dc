package org.steelworks.ops.jobs.train;

import com.typesafe.config.Config;
import java.time.Duration;
import java.util.Map;

/** The settings of a node that its training jobs read. */
public final class TrainingSettings {
    public static final String EXCLUDE_FAULTY = "steel.worker.exclude-faulty";

    private static final String NEW_CHAPTER = "steel.run.new-chapter";

    private TrainingSettings() {}

    /** Settings for the node of a single command, such as {@code train --new-chapter}. */
    public static Map<String, Object> withNewChapter(boolean enabled) {
        return enabled ? Map.of(NEW_CHAPTER, true) : Map.of();
    }

    static boolean newChapter(Config config) {
        return config.hasPath(NEW_CHAPTER) && config.getBoolean(NEW_CHAPTER);
    }

    static boolean excludesFaulty(Config config) {
        return config.getBoolean(EXCLUDE_FAULTY);
    }

    static long shardCheckRate(Config config) {
        return config.getBytes("steel.data.check-rate");
    }

    static Duration scrubInterval(Config config) {
        return config.getDuration("steel.checkpoints.scrub-every");
    }
}
