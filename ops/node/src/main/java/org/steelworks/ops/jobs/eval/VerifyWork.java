package org.steelworks.ops.jobs.eval;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.spec.VerificationSpec;
import org.steelworks.ops.jobs.eval.EvalMain.SampleRequest;
import org.steelworks.ops.run.replay.LedgerReplay;
import org.steelworks.ops.run.replay.Replay;
import org.steelworks.ops.run.replay.VerifiedPart;

/** The work of an {@link EvalMain} in a verification: it recomputes parts of a run, one at a time. */
record VerifyWork(VerificationSpec spec, Consumer<String> replies) {
    private static final long REPORT_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Blocks until the next request arrives. */
    interface RequestSource {
        SampleRequest next() throws IOException, InterruptedException;
    }

    /** Reports the run's identity and this machine's fingerprint, then serves requests until interrupted. */
    static void serve(VerificationSpec spec, RequestSource requests, Consumer<String> replies)
            throws IOException, InterruptedException {
        VerifyWork work = new VerifyWork(spec, replies);
        LedgerReplay.Inspection inspection =
                LedgerReplay.inspect(work.run(), work.checkpoints(), spec.from(), spec.to());
        replies.accept(EvalMain.METADATA_PREFIX
                + new EvalMetadata(
                                inspection.identity(), inspection.fingerprint().items(), Map.of(), Map.of())
                        .toJson());
        while (true) {
            work.verify(requests.next());
        }
    }

    private Path run() {
        return Path.of(spec.run());
    }

    private Path checkpoints() {
        return spec.checkpoints() == null ? null : Path.of(spec.checkpoints());
    }

    /**
     * Verifies one part. Progress replies use the part's first step as their sample number, and the verdict uses its
     * exclusive end.
     */
    private void verify(SampleRequest part) throws IOException {
        List<String> notes = new ArrayList<>();
        long last = part.to() - 1;
        List<LedgerReplay.Verdict> verdicts =
                LedgerReplay.verify(run(), checkpoints(), part.from(), last, new Replay.Listener() {
                    private long reportedNs = System.nanoTime();

                    @Override
                    public void note(String message) {
                        notes.add(message);
                    }

                    @Override
                    public void onProgress(long done, long total) {
                        long steps = done - total + part.to() - part.from();
                        if (steps > 0 && System.nanoTime() - reportedNs >= REPORT_INTERVAL_NS) {
                            reportedNs = System.nanoTime();
                            replies.accept(EvalMain.SAMPLE_PREFIX + part.from() + " " + steps);
                        }
                    }
                });
        LedgerReplay.Verdict verdict = verdicts.isEmpty() ? null : verdicts.get(0);
        Long base = verdict == null ? null : (Long) verdict.base();
        Reason cause = verdict == null ? null : verdict.difference();
        VerifiedPart verified = new VerifiedPart(part.from(), last, base, Objects.toString(cause, null), notes, cause);
        replies.accept(EvalMain.SAMPLE_PREFIX + part.to() + " " + EvalMain.line(verified));
    }
}
