package org.steelworks.ops.remote.s3;

import java.io.IOException;
import java.util.List;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.s3.S3Url;
import org.steelworks.data.shard.HashProgress;
import org.steelworks.data.shard.ShardCopies;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskListener;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.platform.machine.ByteSize;

/**
 * A child-process task that syncs a job's S3 inputs to the node's cache. If it is killed, the next attempt resumes the
 * downloads.
 */
public record FetchInputs(List<S3Input> inputs) implements ChildTask<Boolean> {

    /** Returns a shard downloader for a data feed, which runs its downloads through {@code tasks}. */
    public static ShardCopies.Remote shards(ChildTasks tasks) {
        return new ShardCopies.Remote() {
            @Override
            public boolean areComplete(List<S3Url> urls) throws IOException {
                return S3Copies.areComplete(fullInputs(urls));
            }

            @Override
            public void fetch(List<S3Url> urls, HashProgress openProgress) throws IOException {
                try {
                    tasks.run(new FetchInputs(fullInputs(urls)), listener(openProgress));
                } catch (IOException e) {
                    throw new InvalidShard(e.getMessage(), e);
                } finally {
                    openProgress.downloading(Reason.NONE);
                }
            }
        };
    }

    private static TaskListener listener(HashProgress openProgress) {
        return new TaskListener() {
            @Override
            public void progress(Reason progress) {
                openProgress.downloading(progress);
            }

            @Override
            public boolean cancelled() {
                return openProgress.isCancelled();
            }
        };
    }

    private static List<S3Input> fullInputs(List<S3Url> urls) {
        return urls.stream().map(url -> new S3Input(url, S3Input.Part.ALL)).toList();
    }

    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.JOB;
    }

    @Override
    public String activity() {
        return "downloading " + inputs.stream().map(S3Input::url).toList();
    }

    @Override
    public Boolean run(TaskProgress progress) throws IOException {
        try (S3Copies copies = new S3Copies((url, done, total) -> progress.report(
                Reason.plain("downloading " + url + ": " + ByteSize.format(done) + " of " + ByteSize.format(total))))) {
            copies.fetch(inputs);
            return true;
        }
    }
}
