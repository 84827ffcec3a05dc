package org.steelworks.ops.jobs.eval;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.ReceiveBuilder;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.eval.journal.SampleJournal;
import org.steelworks.ops.jobs.eval.EvalProtocol.Answered;
import org.steelworks.ops.jobs.eval.ProcessPool.One;
import org.steelworks.ops.run.files.RunNews;
import org.steelworks.ops.run.scores.NextCheckpoint;

/**
 * A job of kind {@code eval}. Distributes samples to processes across the cluster, and journals each answer as it
 * arrives. States: answering → publishing → ended.
 *
 * <p>Results do not depend on which process answers a sample. A relaunched job skips the samples in its journal. To
 * score all checkpoints of a run, the job repeats this cycle for each, and waits for new ones while the run trains.
 *
 * <p>Blocks on the journal, so spawn it on the blocking dispatcher.
 */
public final class EvalJob extends ProcessPoolJob {
    private static final long CHOOSE_NS = Duration.ofSeconds(2).toNanos();

    private record Said(String line) implements Message {}

    private record Over(String how) implements Message {}

    private final EvalTurns turns;
    /** Null while waiting for the next checkpoint. */
    private EvalFolder folder;

    private EvalAbout about;
    private SampleTracker book;
    private SampleJournal journal;
    private EvalProcess publisher;
    private String publishedRecipe = "";
    private String published = "";
    private String failure = "";
    /** The number of samples scored for earlier checkpoints. */
    private long before;

    private long choseNs;

    /**
     * Starts the job.
     *
     * @param watcher receives the job's events
     */
    public static Behavior<RunCommand> launch(RunRequest request, Consumer<RunNews> watcher, Clock clock) {
        return Behaviors.setup(context -> {
            try {
                return EvalFolder.search(request)
                        .map(task ->
                                PreparedJob.launch(request, task, found -> scoring(request, found, watcher, clock)))
                        .orElseGet(() -> scoring(request, null, watcher, clock));
            } catch (IOException | RecipeException e) {
                request.replyTo().tell(new RunUpdate.Failed(0, Futures.message(e)));
                return Behaviors.empty();
            }
        });
    }

    /** @param found the checkpoint that was just chosen, or null */
    private static Behavior<RunCommand> scoring(
            RunRequest request, Path found, Consumer<RunNews> watcher, Clock clock) {
        return ProcessPoolJob.launch(request, watcher, clock, beginning -> {
            if (found != null) {
                EvalFolder.open(request, found);
            }
            EvalTurns turns = EvalTurns.of(request, clock);
            return new EvalJob(beginning, turns, turns.next());
        });
    }

    private EvalJob(Beginning beginning, EvalTurns turns, NextCheckpoint first) {
        super(beginning, "evaluator");
        this.turns = turns;
        String model = request.recipe().evaluation().model();
        Reason what = turns.many() ? ReasonCode.EVAL_STARTS_ALL.of(model) : ReasonCode.EVAL_STARTS.of(turns.name());
        say("started", "", request.resume() ? ReasonCode.WORK_RESUMES.of() : what);
        findHosts();
        guarded(() -> turn(first));
    }

    /** Starts scoring the next checkpoint, waits for one, or ends the job. */
    private void turn(NextCheckpoint next) throws IOException {
        about = null;
        book = null;
        journal = null;
        publisher = null;
        published = "";
        if (next instanceof NextCheckpoint.End end) {
            say("ended", "", ReasonCode.EVAL_ALL_DONE.of(end.why()));
            end(new RunUpdate.Finished(before));
            return;
        }
        if (next instanceof NextCheckpoint.Wait) {
            if (folder != null || choseNs == 0) {
                await(Reason.NONE);

                request.replyTo().tell(new RunUpdate.Cleaned(before, before, null, ReasonCode.EVAL_UP_TO_DATE.of()));
            }
            folder = null;
            rest();
            choseNs = System.nanoTime();
            return;
        }
        folder = turns.folder();
        Optional<EvalAbout> recorded = folder.about();
        hire(folder::recipe);
        if (recorded.isPresent()) {
            begin(recorded.get());
        }
    }

    @Override
    ReceiveBuilder<Message> messages() {
        return super.messages().onMessage(Said.class, this::onSaid).onMessage(Over.class, this::onOver);
    }

    @Override
    boolean closing() {
        return publisher != null;
    }

    @Override
    Reason full() {
        return ReasonCode.EVAL_WAITS.of();
    }

    @Override
    void idle() {
        if (System.nanoTime() - choseNs >= CHOOSE_NS) {
            guarded(() -> turn(turns.next()));
        }
    }

    // ---- answering

    /**
     * Sets up the journal and tracker from the metadata that the first process reported, possibly before a relaunch.
     */
    private void begin(EvalAbout first) throws IOException {
        about = first;
        if (folder.isPublished(first)) {
            finish();
            return;
        }
        journal = SampleJournal.openToAdd(folder.results(), first.identity());
        int workers = request.recipe().spec().cluster().maxWorkers();
        book = new SampleTracker(first.samples(), first.batches(), workers, journal::had);
        lookAtEnd();
    }

    @Override
    void onReady(One one, String text) throws IOException {
        EvalAbout theirs = EvalAbout.read(text);
        if (about == null) {
            folder.keep(theirs);
            begin(theirs);
        }
        Optional<String> difference = about.difference(theirs);
        if (difference.isPresent()) {
            refused(one, difference.get());
            return;
        }
        joined(one, ReasonCode.EVALUATOR_READY.of());
    }

    @Override
    void onAnswered(One one, Answered answer) throws IOException {
        Optional<String> task = book == null ? Optional.empty() : book.answered(one.name(), answer.sample());
        if (task.isEmpty()) {
            return;
        }
        journal.add(task.get(), sample(answer.line()));
        progressed();
        order(one);
        lookAtEnd();
    }

    private static ObjectNode sample(String line) throws IOException {
        try {
            JsonNode sample = JSON.readTree(line);
            return (ObjectNode) sample;
        } catch (JsonProcessingException | ClassCastException e) {
            throw new IOException("an answer is not a JSON object: " + line, e);
        }
    }

    @Override
    void order(One one) {
        book.deal(one.name()).ifPresent(slice -> assign(one, slice));
    }

    @Override
    Optional<SampleTracker.Slice> owed(One one) {
        return book == null ? Optional.empty() : book.owed(one.name());
    }

    @Override
    int open() {
        return book == null ? 1 : book.waiting();
    }

    @Override
    void lost(One one) {
        if (book != null) {
            book.lost(one.name());
        }
    }

    @Override
    void tell() {
        if (book != null) {
            tell(done(), before + book.total(), book.done() + " of " + book.total() + " questions");
        }
    }

    // ---- publishing

    private void lookAtEnd() throws IOException {
        if (book.done() < book.total()) {
            return;
        }
        tell();
        await(Reason.NONE);
        journal.close();
        dismiss();
        publish();
    }

    private void publish() throws IOException {
        ActorRef<Message> self = getContext().getSelf();
        failure = "";
        publishedRecipe = folder.recipe();
        publisher = EvalProcess.start(
                new EvalMain.Begin(publishedRecipe, folder.results().toString(), folder.beganMs()),
                0,
                request.confined(),
                request.dir().resolve("evaluation.log"),
                line -> self.tell(new Said(line)),
                how -> self.tell(new Over(how)));
    }

    private Behavior<Message> onSaid(Said said) {
        if (said.line().startsWith(EvalMain.PUBLISHED)) {
            published = said.line().substring(EvalMain.PUBLISHED.length());
        } else if (said.line().startsWith(EvalMain.FAILURE)) {
            failure = said.line().substring(EvalMain.FAILURE.length());
        }
        return this;
    }

    private Behavior<Message> onOver(Over over) {
        if (ended()) {
            return this;
        }
        if (!published.isEmpty()) {
            guarded(this::finish);
        } else if (!failure.isEmpty() && publishedRecipe.equals(folder.recipe())) {
            impossible(failure);
        } else if (tooManyLost()) {
            fail("the results cannot be written: " + over.how());
        } else {
            guarded(this::publish);
        }
        return this;
    }

    private void finish() throws IOException {
        String scores = EvalScores.read(request.dir()).entrySet().stream()
                .limit(3)
                .map(task -> task.getKey() + " " + metrics(task.getValue()))
                .collect(Collectors.joining("; "));
        before += about.samples().values().stream().mapToLong(Long::longValue).sum();
        turns.done();
        if (turns.many()) {
            say("scored", "", turns.name() + ": " + scores);
            turn(turns.next());
        } else {
            say("ended", "", scores);
            end(new RunUpdate.Finished(before));
        }
    }

    /** Skips a damaged or deleted checkpoint, so that later ones are still scored. Otherwise fails the job. */
    @Override
    void impossible(String reason) {
        guarded(() -> {
            Optional<String> why = turns.passedOver();
            if (why.isEmpty()) {
                fail(reason);
                return;
            }
            say("passed_over", "", why.get());
            if (journal != null) {
                journal.close();
            }
            turns.done();
            turn(turns.next());
        });
    }

    private static String metrics(Map<String, Double> metrics) {
        return metrics.entrySet().stream()
                .map(metric -> String.format(Locale.ROOT, "%s %.4f", metric.getKey(), metric.getValue()))
                .collect(Collectors.joining(", "));
    }

    // ---- shutdown

    @Override
    long done() {
        return before + (book == null ? 0 : book.done());
    }

    @Override
    void onEnd(RunUpdate result, boolean goesOn) {
        if (publisher != null) {
            publisher.kill();
        }
    }

    @Override
    void close() throws IOException {
        if (publisher != null) {
            publisher.kill();
        }
        if (journal != null) {
            journal.close();
        }
    }
}
