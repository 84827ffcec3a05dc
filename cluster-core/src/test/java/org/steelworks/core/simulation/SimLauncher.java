package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.device.Finding;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.id.RunId;
import org.steelworks.core.job.DataRequest;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.RecipeSource;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunLauncher;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.run.RunCoordinator;
import org.steelworks.core.run.RunFeed;
import org.steelworks.core.run.RunStart;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.testkit.TestModels;

/** Starts runs as a node does. Timers replace the child processes, and the production {@link RunStart} decides. */
final class SimLauncher implements RunLauncher {
    static final RecipeReader RECIPES =
            new RecipeReader(path -> TestModels.small().build());

    /** Reading a recipe takes as long as many steps of the simulation. */
    private static final Map<List<Object>, Recipe> READ = new HashMap<>();

    private final SimWorld world;
    private final long process;

    SimLauncher(SimWorld world) {
        this.world = world;
        this.process = world.control.process();
    }

    /** False once the process has ended or is superseded. Its actors then change nothing in the models. */
    private boolean isCurrent() {
        return world.control.process() == process;
    }

    private void later(int withinMs, Runnable action) {
        world.schedule(world.random.nextInt(withinMs) * MS, () -> {
            if (isCurrent()) {
                action.run();
            }
        });
    }

    @Override
    public Executor recipeThreads() {
        return task -> later(20, task);
    }

    @Override
    public Recipe read(RecipeSource source, RecipeReader recipes) {
        return READ.computeIfAbsent(List.of(source.text(), source.options()), key -> source.readWith(recipes));
    }

    @Override
    public Behavior<RunCommand> launch(RunRequest request) {
        return Behaviors.<Object>setup(context -> isCurrent() ? new Launch(context, request) : Behaviors.ignore())
                .narrow();
    }

    @Override
    public Optional<Review> review(Path dir, List<Finding> findings) {
        SimJob job = world.jobIn(dir);
        AuditRecord marked = job.audits.withDevices(job.audits.devices().withFindings(findings));
        if (!world.diskFull && (job.files == null || !job.files.holdsFolder())) {
            job.audits = marked;
        }
        return Optional.of(new Review(marked.trustAt(Long.MAX_VALUE), marked.equals(job.audits)));
    }

    @Override
    public Behavior<Void> changeData(DataRequest request) {
        if (isCurrent()) {
            storeDataChange(world.jobIn(request.dir()), request.change());
        }
        return Behaviors.stopped();
    }

    private boolean storeDataChange(SimJob job, RunCommand.ChangeData change) {
        if (world.diskFull) {
            refuse(change);
            return false;
        }
        job.pendingDataChanges++;
        change.replyTo().tell(new JobAnswer.DataAdded(job.id, 0, 1, 1));
        return true;
    }

    private static void refuse(RunCommand.ChangeData change) {
        change.replyTo()
                .tell(new JobAnswer.Refused(JobAnswer.Cause.DATA_REFUSED, "the change was not stored", "Repeat it"));
    }

    /** The parent of one coordinator. Its messages are commands from the scheduler, and its own tasks. */
    final class Launch extends AbstractBehavior<Object> implements RunStart.Port, RunFeed {
        private final RunRequest request;
        private final SimJob job;
        private final RunStart start = new RunStart(this);
        private final List<RunCommand.ChangeData> dataChanges = new ArrayList<>();
        private ActorRef<RunCoordinator.Command> coordinator;
        private SimRunFiles files;
        private boolean cancelled;

        private Launch(ActorContext<Object> context, RunRequest request) {
            super(context);
            this.request = request;
            this.job = world.jobIn(request.dir());
            job.id = request.job();
            job.launch = this;
            job.feedPort += world.random.nextInt(3) == 0 ? 1 : 0;
            world.note(() -> job.id + " is launched with " + request.workers() + " workers");
            world.observe(each -> each.onLaunched(job));
            context.scheduleOnce(RunStart.FEED_GRACE, context.getSelf(), (Runnable) start::onFeedGraceOver);
            after(20, () -> {
                start.onSteps(job.ledger.size() > job.newestCheckpoint());
                childTask(this::openData);
            });
        }

        private void after(int withinMs, Runnable action) {
            later(withinMs, () -> getContext().getSelf().tell(action));
        }

        private void childTask(Runnable next) {
            after(world.childTaskMs, () -> {
                if (cancelled) {
                    start.onCancelled();
                } else if (!start.hasEnded()) {
                    next.run();
                }
            });
        }

        private void openData() {
            start.onPrepared();
            boolean feedMissing = world.chance(0.1);
            start.onFeedMissing(feedMissing);
            after(feedMissing ? 3000 : 1, () -> {
                start.onFeedMissing(false);
                childTask(this::startCoordinator);
            });
        }

        private void startCoordinator() {
            files = new SimRunFiles(world, job);
            ActorRef<RunUpdate> updates = SimRef.on("control", "updates", this::report);
            coordinator = getContext()
                    .spawn(
                            RunCoordinator.create(
                                    job.assignment(request), files, this, updates, world.control.clock, world::now),
                            "coordinator");
            getContext().watch(coordinator);
            start.onCoordinator(command -> coordinator.tell(new RunCoordinator.SchedulerCommand(command)));
            storeDataChanges();
        }

        private void storeDataChanges() {
            if (!isCurrent()) {
                return;
            }
            if (files != null && files.isOpen()) {
                dataChanges.forEach(change -> {
                    if (storeDataChange(job, change)) {
                        coordinator.tell(new RunCoordinator.DataChangePending());
                    }
                });
                dataChanges.clear();
            } else if (files != null && !dataChanges.isEmpty()) {
                after(500, this::storeDataChanges);
            }
        }

        void moveFeed() {
            job.feedPort++;
            if (coordinator != null) {
                coordinator.tell(new RunCoordinator.FeedMoved(Reason.plain("the data now comes from another node")));
            }
        }

        /** Ends the run's actors without a result, while the node lives on. */
        void crash() {
            world.observe(each -> each.onCrash(job));
            job.disturbance.extend(0);
            getContext().getSelf().tell(Behaviors.stopped());
        }

        @Override
        public Receive<Object> createReceive() {
            return newReceiveBuilder()
                    .onMessage(Behavior.class, stopped -> Behaviors.stopped())
                    .onAnyMessage(this::onMessage)
                    .onSignal(ChildFailed.class, failed -> onCoordinatorFailed(failed.getCause()))
                    .onSignal(PostStop.class, stopped -> onStopped())
                    .build();
        }

        private Behavior<Object> onMessage(Object message) {
            try {
                if (message instanceof Runnable task) {
                    if (isCurrent()) {
                        task.run();
                    }
                } else if (message instanceof RunCommand.ChangeData change) {
                    dataChanges.add(change);
                    storeDataChanges();
                } else {
                    world.trace(() -> job.id + " gets " + message);
                    start.onCommand((RunCommand) message);
                }
            } catch (RuntimeException e) {
                throw world.fail("the launcher of " + job.id + " threw " + e, e);
            }
            return this;
        }

        /** Only the journal and the disk may make a coordinator fail. */
        private Behavior<Object> onCoordinatorFailed(Throwable failure) {
            Throwable cause = failure;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            world.note(() -> "the coordinator of " + job.id + " fails: " + failure.getMessage());
            if (!(cause instanceof IOException)) {
                throw world.fail("the coordinator of " + job.id + " threw " + failure, failure);
            }
            return Behaviors.stopped();
        }

        /** The run has ended for the rest of the cluster. The actors of a superseded process outlive that. */
        void detach() {
            job.launch = null;
            if (files != null) {
                files.abandon();
            }
        }

        private Behavior<Object> onStopped() {
            if (equals(job.launch)) {
                detach();
            }
            if (isCurrent()) {
                dataChanges.forEach(SimLauncher::refuse);
            }
            return this;
        }

        @Override
        public void cancelTasks() {
            cancelled = true;
        }

        @Override
        public long newestCheckpoint() {
            return job.newestCheckpoint();
        }

        @Override
        public void report(RunUpdate update) {
            if (isCurrent()) {
                world.kinds.onUpdate(job, update);
                world.observe(each -> each.onUpdate(job, update));
                request.replyTo().tell(update);
            }
        }

        @Override
        public Endpoint endpoint() {
            return new Endpoint("feed", job.feedPort, "");
        }

        @Override
        public Reason placementReason() {
            return Reason.NONE;
        }

        /** The workers make up their own blocks. */
        @Override
        public void serve(RunId run, GenerationPlan plan, List<Endpoint> members, Consumer<String> onFailure) {}
    }
}
