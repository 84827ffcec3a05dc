package org.steelworks.ops.jobs.train;

import com.typesafe.config.Config;
import java.time.Duration;
import java.util.Map;

/** The settings of a node that its training jobs read. */
public final class TrainingSettings {
    private static final String NEW_CHAPTER = "steel.run.new-chapter";

    private TrainingSettings() {}

    /** Settings for the node of a single command, such as {@code train --new-chapter}. */
    public static Map<String, Object> withNewChapter(boolean enabled) {
        return enabled ? Map.of(NEW_CHAPTER, true) : Map.of();
    }

    static boolean newChapter(Config node) {
        return node.hasPath(NEW_CHAPTER) && node.getBoolean(NEW_CHAPTER);
    }

    static long shardCheckRate(Config node) {
        return node.getBytes("steel.data.check-rate");
    }

    static Duration scrubInterval(Config node) {
        return node.getDuration("steel.checkpoints.scrub-every");
    }
}
