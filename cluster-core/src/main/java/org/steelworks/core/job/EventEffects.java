package org.steelworks.core.job;

import java.util.Optional;
import org.steelworks.core.halving.Contender;
import org.steelworks.core.home.FolderCheck;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.witness.JournalMark;

/**
 * What each event means for a {@link JobTable}. The table has already advanced its clock and the version of the event's
 * job, and it derives worker hours, running time and overtaking from each change of a job.
 *
 * @param markBefore the table's mark before the event
 */
record EventEffects(JobTable table, JournalMark markBefore) implements JobEvent.Visitor {
    @Override
    public void on(JobEvent.SchedulerStarted event) {
        table.beginTerm(event, markBefore);
    }

    @Override
    public void on(JobEvent.Recovered event) {
        table.recover(event);
    }

    @Override
    public void on(JobEvent.Alive event) {
        // It only advances the clock.
    }

    @Override
    public void on(JobEvent.Acknowledged event) {
        table.acknowledge(event);
    }

    @Override
    public void on(JobEvent.DevicesChanged event) {
        table.changeDevices(event);
    }

    @Override
    public void on(JobEvent.Submitted event) {
        table.submit(event);
    }

    @Override
    public void on(JobEvent.Deleted event) {
        table.remove(event);
    }

    @Override
    public void on(JobEvent.Moved event) {
        table.move(event);
    }

    @Override
    public void on(JobEvent.Revised event) {
        table.changeJob(event, job -> job.revised(event));
    }

    @Override
    public void on(JobEvent.Launched event) {
        table.detailsToChange(new JobId(event.job())).result = null;
        table.changeJob(event, job -> job.launched(event.attempt(), event.workers(), event.atMs()));
    }

    @Override
    public void on(JobEvent.StartsCounted event) {
        table.changeDetails(event, known -> known.unfinishedStarts = event.unfinished());
    }

    @Override
    public void on(JobEvent.Running event) {
        table.detailsToChange(new JobId(event.job())).repair = false;
        table.changeJob(event, job -> job.running(event));
    }

    @Override
    public void on(JobEvent.Regrouped event) {
        Job job = table.jobOf(event);
        if (job != null && job.state().active() && event.workers() > 0) {
            table.countWorkers(job, event.workers());
        }
        table.changeDetails(event, known -> known.generation = event);
    }

    @Override
    public void on(JobEvent.StopAsked event) {
        table.changeJob(event, job -> job.withState(JobState.STOPPING, stoppingReason(job), event.atMs()));
    }

    @Override
    public void on(JobEvent.Stopped event) {
        table.noteCheckpoint(event, event.step());
        table.changeJob(
                event,
                job -> job.ended(
                        JobState.STOPPED,
                        event.step(),
                        RunCommand.causeOf(job.stopCommand(), ReasonCode.STOPPED.of()),
                        event.atMs()));
    }

    @Override
    public void on(JobEvent.Failed event) {
        table.changeJob(event, job -> job.ended(JobState.FAILED, event.step(), event.cause(), event.atMs()));
    }

    @Override
    public void on(JobEvent.Succeeded event) {
        table.noteCheckpoint(event, event.step());
        table.changeJob(event, job -> job.ended(JobState.SUCCEEDED, event.step(), event.caveat(), event.atMs()));
    }

    @Override
    public void on(JobEvent.Interrupted event) {
        table.changeJob(event, job -> job.withState(JobState.STOPPED, ReasonCode.INTERRUPTED.of(), event.atMs()));
    }

    @Override
    public void on(JobEvent.Paused event) {
        table.noteCheckpoint(event, FolderCheck.isObstacle(event.cause()) ? 0 : event.step());
        table.detailsToChange(new JobId(event.job())).unfinishedStarts = null;
        table.changeJob(event, job -> job.paused(event));
    }

    @Override
    public void on(JobEvent.Resumed event) {
        JobTable.Details known = table.detailsToChange(new JobId(event.job()));
        Job before = table.jobOf(event);
        if (before != null
                && before.state() == JobState.SUCCEEDED
                && (!before.lacksReport() || table.trust(before.id()).hasStepsToRepeat())) {
            known.repair = true;
        }
        known.unfinishedStarts = null;
        table.changeJob(event, job -> job.resumed(event.newChapter(), event.atMs()));
    }

    @Override
    public void on(JobEvent.Measured event) {
        table.changeJob(event, job -> job.withResults(event.results()));
    }

    @Override
    public void on(JobEvent.PriorityChanged event) {
        table.changeJob(event, job -> job.prioritized(event.priority()));
    }

    @Override
    public void on(JobEvent.Scaled event) {
        table.changeJob(event, job -> job.scaled(event.workers()));
    }

    @Override
    public void on(JobEvent.Limited event) {
        table.changeJob(event, job -> job.limited(event.workers()));
    }

    @Override
    public void on(JobEvent.Widened event) {
        table.changeJob(event, job -> job.withWorkers(event.workers()));
    }

    @Override
    public void on(JobEvent.Narrowed event) {
        table.changeJob(event, job -> job.withWorkers(event.workers()));
    }

    @Override
    public void on(JobEvent.Placed event) {
        table.place(event);
    }

    @Override
    public void on(JobEvent.Overtook event) {
        table.overtake(event);
    }

    @Override
    public void on(JobEvent.Exempted event) {
        table.changeJob(event, job -> job.withExempt(event.exempt()));
    }

    @Override
    public void on(JobEvent.KindChosen event) {
        table.changeDetails(event, known -> known.chosenKind = event.kind());
    }

    @Override
    public void on(JobEvent.KindFound event) {
        table.changeDetails(event, known -> known.ownKind = event.kind());
    }

    @Override
    public void on(JobEvent.Assessed event) {
        Job job = table.jobOf(event);
        if (job == null) {
            return;
        }
        // Only a new doubt counts, so that a point that cannot be repaired does not start for ever.
        if (Contender.voidsScore(event.trust()) && !Contender.voidsScore(table.trust(job.id()))) {
            table.contests().change(job.id(), Contender::unscored);
        }
        table.changeDetails(event, known -> known.trust = event.trust());
    }

    @Override
    public void on(JobEvent.Scored event) {
        Job job = table.jobOf(event);
        if (job != null) {
            table.contests().change(job.id(), contender -> contender.scored(event.cost()));
        }
    }

    @Override
    public void on(JobEvent.Judged event) {
        Job job = table.jobOf(event);
        if (job != null) {
            table.judge(job.id(), event.kept());
            table.replace(event, before -> before.judged(event));
        }
    }

    @Override
    public void on(JobEvent.TimeLimited event) {
        table.limitTime(event);
    }

    @Override
    public void on(JobEvent.TimeCounted event) {
        Optional.ofNullable(table.jobOf(event)).ifPresent(table::countTime);
        table.leaveSweepIfEnded(event);
    }

    @Override
    public void on(JobEvent.TimeRanOut event) {
        table.changeJob(
                event,
                job -> job.withState(JobState.STOPPING, event.cause().withDetail(stoppingReason(job)), event.atMs()));
    }

    private static Reason stoppingReason(Job job) {
        return job.isTraining() ? ReasonCode.STOP_SAVES.of() : ReasonCode.STOP_DROPS_UNITS.of();
    }
}
