package org.steelworks.ops.run.history;

import java.io.IOException;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskListener;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.run.replay.Replay;

/** Work of a command that may replay steps on a GPU, which the command's workers need afterwards. */
public interface LocalReplay<R> extends ChildTask<R> {
    R replay(Replay.Listener listener) throws IOException;

    /** Replays in the process that {@link ChildTasks#beforeWorkers} chooses. */
    default R replayBeforeWorkers(Replay.Listener listener) throws IOException {
        return ChildTasks.beforeWorkers(true).run(this, new TaskListener() {
            @Override
            public void onPartialResult(Object value) {
                if (value instanceof long[] steps) {
                    listener.onProgress(steps[0], steps[1]);
                } else {
                    listener.note((String) value);
                }
            }
        });
    }

    @Override
    default Kind kind() {
        return Kind.JOB;
    }

    @Override
    default R run(TaskProgress progress) throws IOException {
        return replay(new Replay.Listener() {
            @Override
            public void note(String message) {
                progress.sendPartialResult(message);
            }

            @Override
            public void onProgress(long done, long total) {
                progress.sendPartialResult(new long[] {done, total});
            }
        });
    }
}
