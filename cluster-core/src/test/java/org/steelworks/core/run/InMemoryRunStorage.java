package org.steelworks.core.run;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.AnsweredPrompt;
import org.steelworks.core.reward.ReplyEntry;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.run.machine.PendingRollback;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.run.machine.WorkerTime;

/**
 * In-memory run storage whose contents survive coordinator restarts. Writes are durable immediately unless the test
 * defers them.
 */
final class InMemoryRunStorage implements RunStorage {
    /** The simulated disk that successive coordinators of a run share. */
    static final class Disk {
        final TreeMap<Long, Decision> ledger = new TreeMap<>();
        CompletableFuture<Done> closing = CompletableFuture.completedFuture(Done.getInstance());
        final Set<Long> checkpoints = new HashSet<>();
        final Map<ReplyKey, List<ReplyEntry>> replies = new HashMap<>();
        final List<RunNotice> events = new ArrayList<>();
        final List<GenerationPlan> generations = new ArrayList<>();
        final List<Runnable> deferredWrites = new ArrayList<>();
        DataPlace dataChangePoint = DataPlace.NONE;
        Chapter chapter = Chapter.first(null);
        PendingRollback pendingRollback;
        volatile AuditRecord audits = AuditRecord.EMPTY;
        boolean dataChangesPending;
        DataChangeSummary dataChangeSummary = new DataChangeSummary("blocks more", "");
        boolean deferWrites;
        /** A full disk stores no audit record and begins no chapter. */
        volatile boolean full;

        /** Ends the waits that began while the disk was full. */
        final CompletableFuture<Done> space = new CompletableFuture<>();

        int blockedRollbacks;

        int flushes;
        long replayMismatchStep = -1;
        String openFailure;
        String recordFailure;
        Host host;
        /** The number of coordinators that currently have the disk open. */
        int writers;

        int peakWriters;
        boolean mayLackCorrection;
    }

    private final Disk disk;
    private final Map<Long, Set<Integer>> savedBucketsByStep = new HashMap<>();
    private GenerationPlan plan;
    private boolean open;
    private long fullyWrittenStep = -1;

    InMemoryRunStorage(Disk disk) {
        this.disk = disk;
    }

    @Override
    public CompletionStage<History> open() {
        synchronized (disk) {
            if (disk.openFailure != null) {
                return CompletableFuture.failedFuture(new java.io.IOException(disk.openFailure));
            }
            open = true;
            disk.writers++;
            disk.peakWriters = Math.max(disk.peakWriters, disk.writers);
            long published = disk.checkpoints.stream().mapToLong(s -> s).max().orElse(0);
            return CompletableFuture.completedFuture(new History(
                    disk.ledger.isEmpty() ? 0 : disk.ledger.lastKey(),
                    published,
                    disk.dataChangePoint,
                    disk.dataChangesPending,
                    disk.chapter,
                    false,
                    disk.pendingRollback,
                    disk.audits,
                    disk.mayLackCorrection));
        }
    }

    @Override
    public void start(Host coordinator) {
        synchronized (disk) {
            disk.host = coordinator;
        }
    }

    @Override
    public void onNewGeneration(GenerationPlan next, Fingerprint fingerprint, double peakFlops) {
        plan = next;
        savedBucketsByStep.clear();
        synchronized (disk) {
            disk.generations.add(next);
        }
    }

    @Override
    public CompletionStage<Outcome> record(List<StableStep> steps) {
        CompletableFuture<Outcome> done = new CompletableFuture<>();
        List<Decision> decisions = steps.stream().map(StableStep::decision).toList();
        Decision last = decisions.get(decisions.size() - 1);
        RunProgress progress = new RunProgress(
                last.step(),
                last.loss(),
                last.learningRate(),
                last.gradNorm(),
                100,
                // After a coordinator restart, steps may be recorded before their generation is announced.
                plan == null ? 0 : plan.generation().members().size(),
                plan == null ? 0 : plan.generation().number(),
                null);
        synchronized (disk) {
            Runnable write = () -> {
                decisions.forEach(d -> disk.ledger.put(d.step(), d));
                done.complete(new Durable(progress));
                publish();
            };
            if (disk.recordFailure != null) {
                done.completeExceptionally(new java.io.IOException(disk.recordFailure));
            } else if (disk.replayMismatchStep == last.step()) {
                done.complete(new ReplayMismatch("step " + last.step() + " does not repeat the ledger"));
            } else if (disk.deferWrites) {
                disk.deferredWrites.add(write);
            } else {
                write.run();
            }
        }
        return done;
    }

    @Override
    public void flush() {
        synchronized (disk) {
            disk.flushes++;
        }
    }

    @Override
    public CompletionStage<DataChangeSummary> scheduleDataChanges(DataPlace dataChangePoint) {
        synchronized (disk) {
            disk.dataChangePoint = dataChangePoint;
            disk.dataChangesPending = false;
            return CompletableFuture.completedFuture(disk.dataChangeSummary);
        }
    }

    @Override
    public CompletionStage<Done> awaitSpace() {
        synchronized (disk) {
            if (disk.full) {
                disk.blockedRollbacks++;
                return disk.space;
            }
            return CompletableFuture.completedFuture(Done.getInstance());
        }
    }

    @Override
    public CompletionStage<FoundBase> findBase(Chapter chapter) {
        synchronized (disk) {
            long newest = disk.checkpoints.stream().mapToLong(s -> s).max().orElse(0);
            Base base = newest == 0 ? Base.initial() : Base.checkpoint(newest, newest, "step-" + newest);
            return CompletableFuture.completedFuture(new FoundBase(base, Reason.plain("newest is " + newest)));
        }
    }

    @Override
    public CompletionStage<Chapter> beginChapter(Chapter current, Fingerprint fingerprint) {
        synchronized (disk) {
            long newest = disk.checkpoints.stream().mapToLong(s -> s).max().orElse(0);
            disk.ledger.tailMap(newest, false).clear();
            disk.chapter = current.next(newest, fingerprint);
            return CompletableFuture.completedFuture(disk.chapter);
        }
    }

    @Override
    public CompletionStage<Chapter> rollBack(Chapter current, long lastTrustedStep, String reason) {
        synchronized (disk) {
            disk.checkpoints.removeIf(step -> step > lastTrustedStep);
            long newest = disk.checkpoints.stream().mapToLong(s -> s).max().orElse(0);
            disk.ledger.tailMap(newest, false).clear();
            disk.chapter = new Chapter(current.number() + 1, newest, current.fingerprint(), reason);
            return CompletableFuture.completedFuture(disk.chapter);
        }
    }

    @Override
    public void storeAudits(AuditRecord record) {
        if (!disk.full) {
            disk.audits = record;
        }
    }

    @Override
    public void showTimes(List<WorkerTime> times) {}

    @Override
    public void event(RunNotice notice) {
        synchronized (disk) {
            disk.events.add(notice);
        }
    }

    @Override
    public void part(WorkerProtocol.PartReport part, boolean timed) {
        WorkerProtocol.Saved saved = (WorkerProtocol.Saved) part;
        Set<Integer> savedBuckets = savedBucketsByStep.computeIfAbsent(saved.step(), s -> new HashSet<>());
        saved.buckets().forEach(bucket -> savedBuckets.add(bucket.bucket()));
        if (savedBuckets.size() == plan.generation().bucketCount()) {
            fullyWrittenStep = saved.step();
            publish();
        }
    }

    /** Publishes a complete checkpoint once its step is in the ledger. */
    private void publish() {
        synchronized (disk) {
            if (fullyWrittenStep < 0 || (disk.ledger.isEmpty() ? 0 : disk.ledger.lastKey()) < fullyWrittenStep) {
                return;
            }
            disk.checkpoints.add(fullyWrittenStep);
        }
        disk.host.published(fullyWrittenStep);
        fullyWrittenStep = -1;
    }

    @Override
    public void abandonSave(long step) {
        savedBucketsByStep.remove(step);
    }

    @Override
    public void confirm(long step) {}

    @Override
    public void recordValidation(long step, double loss) {
        throw new IllegalStateException("scripted workers validate nothing");
    }

    @Override
    public void recordAnswers(AnsweredPrompt prompt) {}

    @Override
    public CompletionStage<Replies> readReplies(ReplyKey key) {
        synchronized (disk) {
            return CompletableFuture.completedFuture(
                    new ReplyEntries(List.copyOf(disk.replies.getOrDefault(key, List.of()))));
        }
    }

    @Override
    public CompletionStage<Replies> appendReply(ReplyKey key, ReplyEntry entry) {
        synchronized (disk) {
            List<ReplyEntry> entries = disk.replies.computeIfAbsent(key, absent -> new ArrayList<>());
            if (entries.stream().noneMatch(stored -> stored.digest().equals(entry.digest()))) {
                entries.add(entry);
            }
            return readReplies(key);
        }
    }

    @Override
    public CompletionStage<Done> close() {
        synchronized (disk) {
            disk.writers -= open ? 1 : 0;
            open = false;
            return disk.closing;
        }
    }
}
