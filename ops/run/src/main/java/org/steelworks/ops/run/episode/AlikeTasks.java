package org.steelworks.ops.run.episode;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.reward.EpisodePlayer.Task;

/** Notices an environment that begins every task with the same prompt. Not thread-safe. */
final class AlikeTasks {
    private static final int MIN_TASKS = 3;

    private final Set<Task> tasks = new HashSet<>();
    private int[] firstPrompt = new int[0];
    private boolean differ;

    void add(Task task, int[] prompt) {
        if (tasks.isEmpty()) {
            firstPrompt = prompt;
        }
        differ |= !Arrays.equals(prompt, firstPrompt);
        if (tasks.size() < MIN_TASKS) {
            tasks.add(task);
        }
    }

    Reason warning() {
        return tasks.size() < MIN_TASKS || differ ? Reason.NONE : ReasonCode.TASKS_BEGIN_ALIKE.of();
    }
}
