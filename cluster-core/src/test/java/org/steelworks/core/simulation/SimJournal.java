package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.pekko.persistence.PersistentRepr;
import org.h2.store.fs.FileBaseDefault;
import org.steelworks.core.database.JournalReserve;
import org.steelworks.core.database.JournalRows;
import org.steelworks.core.device.DeviceEvent;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.run.RunEvent;
import org.steelworks.core.witness.JournalMark;

/**
 * The journal's database. It writes one byte for each commit through the production code of the journal's file, and a
 * power cut drops the commits whose bytes were not flushed. Its primary key refuses the second write of a sequence number.
 */
final class SimJournal {
    private static final String RUN_PREFIX = "run-";

    private record Write(SimActors writer, CompletableFuture<Void> done) {}

    /** The database refuses a write that has such an event. */
    Predicate<Object> refuses = event -> false;

    /** Whether a write that has lost its sequence number is stored under the next one. Its writer is still told that it failed. */
    boolean appendsLateWrites;

    private final SimWorld world;
    private final List<List<PersistentRepr>> commits = new ArrayList<>();
    private final Map<String, List<PersistentRepr>> eventsById = new HashMap<>();
    private final List<Write> writing = new ArrayList<>();
    private final CachedFile file = new CachedFile();
    private long downUntilNs;

    SimJournal(SimWorld world) {
        this.world = world;
    }

    void goDown(long durationNs) {
        downUntilNs = Math.max(downUntilNs, world.now() + durationNs);
        world.control.disturbance.extend(durationNs);
    }

    /** Returns the stored events of a type, oldest first. */
    <T> List<T> events(Class<T> type) {
        return commits.stream()
                .flatMap(List::stream)
                .map(PersistentRepr::payload)
                .filter(type::isInstance)
                .map(type::cast)
                .toList();
    }

    private boolean isDown() {
        return world.now() < downUntilNs || !world.control.isUp();
    }

    CompletableFuture<List<PersistentRepr>> read(String id) {
        return isDown()
                ? CompletableFuture.failedFuture(new IOException("the database is away"))
                : CompletableFuture.completedFuture(List.copyOf(eventsOf(id)));
    }

    private List<PersistentRepr> eventsOf(String id) {
        return eventsById.computeIfAbsent(id, key -> new ArrayList<>());
    }

    /** A write that fails may have been committed. */
    CompletableFuture<Void> write(List<PersistentRepr> events, SimActors writer) {
        if (isDown() || events.stream().map(PersistentRepr::payload).anyMatch(refuses)) {
            return CompletableFuture.failedFuture(new IOException("the database is away"));
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        writing.removeIf(write -> write.done.isDone());
        writing.add(new Write(writer, done));
        boolean committed = world.random.nextBoolean() && tryCommit(events, writer, done);
        world.schedule(1 + world.random.nextInt(5) * MS, () -> {
            if (done.isDone()) {
                return;
            }
            if (isDown()) {
                done.completeExceptionally(new IOException("the database is away"));
            } else if (committed || tryCommit(events, writer, done)) {
                done.complete(null);
            }
        });
        return done;
    }

    /** Fails the write if another writer has used its first sequence number. */
    private boolean tryCommit(List<PersistentRepr> events, SimActors writer, CompletableFuture<Void> done) {
        int stored = eventsOf(events.get(0).persistenceId()).size();
        if (events.get(0).sequenceNr() > stored + 1) {
            done.completeExceptionally(new IOException("the connection ended when the database was replaced"));
            return false;
        } else if (events.get(0).sequenceNr() > stored) {
            commit(events);
            report(events, world.control.isSuperseded(writer));
            return true;
        }
        world.note(() -> "the journal refuses " + events.get(0).payload());
        world.countIf(world.control.isSuperseded(writer), Situation.WRITE_OF_A_SUPERSEDED_NODE);
        if (appendsLateWrites && world.control.isSuperseded(writer)) {
            commit(IntStream.range(0, events.size())
                    .mapToObj(i -> renumbered(events.get(i), stored + 1L + i))
                    .toList());
        }
        done.completeExceptionally(new IOException("the primary key is violated"));
        return false;
    }

    private static PersistentRepr renumbered(PersistentRepr event, long number) {
        return event.update(number, event.persistenceId(), event.deleted(), event.sender(), event.writerUuid());
    }

    private void commit(List<PersistentRepr> events) {
        commits.add(events);
        eventsOf(events.get(0).persistenceId()).addAll(events);
        try {
            JournalReserve.writeDurably(file, () -> file.write(ByteBuffer.allocate(1), file.size()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void report(List<PersistentRepr> events, boolean bySuperseded) {
        List<JobEvent> jobEvents = new ArrayList<>();
        for (PersistentRepr stored : events) {
            world.trace(() -> "journal " + stored.persistenceId() + " " + stored.payload());
            if (stored.payload() instanceof RunEvent event) {
                SimJob job = world.job(stored.persistenceId().substring(RUN_PREFIX.length()));
                world.observe(each -> each.onRunEvent(job, event));
                world.sharedDevice.onRunEvent(job, event);
                job.runJournalWentBack &= !(event instanceof RunEvent.GenerationFormed);
            } else {
                jobEvents.add((JobEvent) stored.payload());
            }
        }
        if (!jobEvents.isEmpty()) {
            world.observe(each -> each.onJobWrite(jobEvents.get(0), bySuperseded));
            world.observe(each -> each.onJobEvents(world, jobEvents));
            jobEvents.forEach(world.sharedDevice::onJobEvent);
            world.countIf(
                    jobEvents.get(0) instanceof JobEvent.Recovered recovered
                            && !recovered.jobs().isEmpty(),
                    Situation.JOB_RECOVERED);
            world.countIf(
                    jobEvents.get(0) instanceof JobEvent.Recovered
                            && jobEvents.stream()
                                    .anyMatch(event -> event instanceof JobEvent.DevicesChanged changed
                                            && changed.change() instanceof DeviceEvent.Found),
                    Situation.FINDING_RECOVERED);
        }
    }

    void onProcessEnded(SimActors writer) {
        writing.stream()
                .filter(write -> write.writer.equals(writer))
                .forEach(write -> write.done.completeExceptionally(new IOException("the process has ended")));
    }

    void onPowerCut() {
        file.implTruncate(world.random.nextLong(file.flushed, file.size() + 1));
        dropAfter((int) file.size());
    }

    /** Loses the latest commits, or all of them, as a promoted standby or a restored dump does. */
    void goBack() {
        goBackTo(world.random.nextInt(4) == 0 ? 0 : world.random.nextInt(commits.size() + 1));
    }

    int countCommits() {
        return commits.size();
    }

    void goBackTo(int kept) {
        commits.subList(kept, commits.size()).stream()
                .map(events -> events.get(0).persistenceId())
                .filter(id -> id.startsWith(RUN_PREFIX))
                .distinct()
                .forEach(id -> world.job(id.substring(RUN_PREFIX.length())).onJournalWentBack());
        writing.forEach(write -> write.done.completeExceptionally(new IOException("the database was replaced")));
        file.implTruncate(kept);
        dropAfter(kept);
        world.count(Situation.JOURNAL_WENT_BACK);
        world.note(() -> "the journal goes back to commit " + kept);
        long fence =
                events(JobEvent.class).stream().mapToLong(JobEvent::fence).max().orElse(0);
        world.observe(each -> each.onJournalWentBack(fence));
    }

    /** Whether the scheduler's last stored event is the last one of this term. */
    boolean endsAt(JournalMark.Term term) {
        List<PersistentRepr> events = eventsOf(JournalRows.SCHEDULER);
        return events.size() >= term.events()
                && events.get(events.size() - (int) term.events()).payload() instanceof JobEvent.SchedulerStarted first
                && first.fence() == term.fence()
                && first.atMs() == term.startedMs()
                && ((JobEvent) events.get(events.size() - 1).payload()).fence() == term.fence();
    }

    private void dropAfter(int count) {
        commits.subList(count, commits.size()).clear();
        eventsById.clear();
        commits.forEach(events -> eventsOf(events.get(0).persistenceId()).addAll(events));
    }

    /** Only the length of the file is modelled. */
    private static final class CachedFile extends FileBaseDefault {
        private long written;
        private long flushed;

        @Override
        public synchronized int write(ByteBuffer source, long position) {
            written = position + source.remaining();
            return source.remaining();
        }

        @Override
        public void force(boolean metaData) {
            flushed = written;
        }

        @Override
        public long size() {
            return written;
        }

        @Override
        protected void implTruncate(long size) {
            written = size;
            flushed = size;
        }

        @Override
        public synchronized int read(ByteBuffer destination, long position) {
            throw new UnsupportedOperationException("the file has no content");
        }
    }
}
