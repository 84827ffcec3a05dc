package org.steelworks.core.job;

import org.steelworks.core.job.journal.JobJournal;
import org.steelworks.core.job.journal.JournalLink;
import org.steelworks.core.job.scheduler.JobSchedulerActor;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.japi.function.Function;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.core.database.JournalRows;
import org.steelworks.core.database.JournalSchema;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.core.witness.JournalSite;
import org.steelworks.core.witness.Witness;
import org.steelworks.core.witness.WitnessLink;

/**
 * Writes and opens a job journal, and prints figures for control_plane.py.
 *
 * <ul>
 *   <li>{@code submit NODE RECIPE JOBS} submits jobs to a scheduler without workers.
 *   <li>{@code fill NODE EVENTS} changes their priorities until the journal has had that many events.
 *   <li>{@code start NODE} times a scheduler from its start to its first stored change.
 * </ul>
 */
final class JournalHistory implements JournalSite {
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    /** Events share a write, because a flush for each would take too long. */
    private static final int EVENTS_PER_WRITE = 100;

    private record FromJournal(JobJournal.Reply reply) implements JobScheduler.Internal {}

    private final JobSettings settings;
    private final ActorSystem<Void> system;
    private final WitnessLink.Address witness;
    private ActorRef<JobScheduler.Command> scheduler;
    private JobTable table;
    private long lastEvent;

    private JournalHistory(Path node) {
        Config root = ConfigFactory.load();
        settings = JobSettings.from(root, node);
        system = ActorSystem.create(
                Behaviors.empty(), "bench", settings.pekkoConfig().withFallback(root));
        witness = new WitnessLink.Address(
                "witness",
                "bench",
                system.systemActorOf(
                        Witness.create(FactFolder.in(node), () -> "", Witness.Listener.NONE),
                        "witness",
                        DispatcherSelector.blocking()));
    }

    public static void main(String[] arguments) throws Exception {
        JournalHistory history = new JournalHistory(Files.createDirectories(Path.of(arguments[1])));
        try {
            long began = System.nanoTime();
            switch (arguments[0]) {
                case "submit" -> history.submit(Path.of(arguments[2]), Integer.parseInt(arguments[3]));
                case "fill" -> history.fill(Long.parseLong(arguments[2]));
                default -> history.changeAJob();
            }
            double seconds = (System.nanoTime() - began) / 1e9;
            if (history.scheduler != null) {
                // The answer comes once the witness has every change.
                history.ask(JobScheduler.Suspend::new);
            }
            System.out.printf(
                    "{\"seconds\": %s, \"events\": %d, \"stored_events\": %d}%n",
                    seconds, history.query("MAX(\"sequence_number\")"), history.query("COUNT(*)"));
        } finally {
            history.system.terminate();
        }
    }

    private void startScheduler() {
        JournalSchema.ensure(settings.database());
        scheduler = system.systemActorOf(
                JobSchedulerActor.create(
                        settings,
                        new RecipeReader(JournalHistory::readModel),
                        request -> Behaviors.ignore(),
                        this,
                        Clock.systemUTC(),
                        () -> false,
                        UnaryOperator.identity()),
                "jobs",
                Props.empty());
    }

    private static ModelSpec readModel(Path config) {
        try {
            return ModelImport.readSpec(config.getParent());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void submit(Path recipe, int jobs) throws IOException {
        startScheduler();
        String text = Files.readString(recipe);
        String folder = recipe.getParent().toString();
        for (int i = 0; i < jobs; i++) {
            change(replyTo -> new JobScheduler.Submit(null, text, "recipe.yaml", folder, null, null, 0, null, replyTo));
        }
    }

    private void changeAJob() {
        startScheduler();
        JobAnswer listed = ask(replyTo -> new JobScheduler.ListJobs(null, 1, replyTo));
        JobView job = ((JobAnswer.Listed) listed).jobs().get(0);
        change(replyTo -> new JobScheduler.SetPriority(job.id(), job.priority() == 1 ? 2 : 1, replyTo));
    }

    private void change(Function<ActorRef<JobAnswer>, JobScheduler.Command> request) {
        JobAnswer answer = ask(request);
        if (!(answer instanceof JobAnswer.Accepted)) {
            throw new IllegalStateException("the scheduler answered " + answer);
        }
    }

    private JobAnswer ask(Function<ActorRef<JobAnswer>, JobScheduler.Command> request) {
        return AskPattern.ask(scheduler, request, PATIENCE, system.scheduler())
                .toCompletableFuture()
                .join();
    }

    private void fill(long events) {
        CompletableFuture<Void> filled = new CompletableFuture<>();
        system.systemActorOf(writer(events, filled), "writer", Props.empty());
        filled.join();
    }

    /** The link decides when a snapshot is due and which events it replaces, as it does for a scheduler. */
    private Behavior<JobScheduler.Command> writer(long events, CompletableFuture<Void> filled) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            ActorRef<JobJournal.Reply> replies = context.messageAdapter(JobJournal.Reply.class, FromJournal::new);
            JournalLink link =
                    new JournalLink(context, timers, settings.database(), this, () -> true, Clock.systemUTC(), replies);
            link.open();
            return Behaviors.receive(JobScheduler.Command.class)
                    .onMessage(JournalLink.Checked.class, checked -> {
                        link.onChecked(checked);
                        return Behaviors.same();
                    })
                    .onMessage(FromJournal.class, message -> {
                        onReply(link, message.reply());
                        if (link.ready() && lastEvent >= events) {
                            filled.complete(null);
                        } else if (link.ready() && link.isSnapshotDue(table)) {
                            link.writeSnapshot(table);
                        } else if (link.ready()) {
                            link.write(new JournalLink.Write(nextEvents(events), () -> {}, null));
                        }
                        return Behaviors.same();
                    })
                    .onAnyMessage(other -> Behaviors.stopped())
                    .onSignal(Signal.class, signal -> {
                        filled.completeExceptionally(new IllegalStateException("the journal failed: " + signal));
                        return Behaviors.stopped();
                    })
                    .build();
        }));
    }

    private void onReply(JournalLink link, JobJournal.Reply reply) {
        if (reply instanceof JobJournal.Opened opened) {
            table = opened.table();
            lastEvent = opened.lastEvent();
            link.onOpened(opened);
        } else if (reply instanceof JobJournal.Persisted persisted) {
            lastEvent = persisted.lastEvent();
            link.onPersisted(lastEvent, table);
        } else {
            link.onSnapshotStored(((JobJournal.SnapshotStored) reply).event(), table.deletedJobs());
        }
    }

    private List<JobEvent> nextEvents(long events) {
        List<Job> jobs = List.copyOf(table.all());
        return LongStream.range(lastEvent, Math.min(events, lastEvent + EVENTS_PER_WRITE))
                .<JobEvent>mapToObj(number -> new JobEvent.PriorityChanged(
                        table.fence(),
                        System.currentTimeMillis(),
                        jobs.get((int) (number % jobs.size())).id().value(),
                        (int) (number / jobs.size() % 2)))
                .toList();
    }

    private long query(String aggregate) throws SQLException {
        try (Connection connection = settings.database().connect();
                ResultSet row =
                        connection.createStatement().executeQuery("SELECT " + aggregate + " FROM \"event_journal\"")) {
            row.next();
            return row.getLong(1);
        }
    }

    @Override
    public List<WitnessLink.Address> witnesses() {
        return List.of(witness);
    }

    @Override
    public void prune(long snapshot, Set<String> deletedJobs) throws SQLException {
        JournalRows.prune(settings.database(), snapshot, JobEvent.SchedulerStarted.class, deletedJobs);
    }
}
