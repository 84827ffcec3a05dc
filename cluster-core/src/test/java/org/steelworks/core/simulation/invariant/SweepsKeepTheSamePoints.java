package org.steelworks.core.simulation.invariant;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.halving.SweepPoint;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimWorld;

/**
 * A sweep with halving keeps the points that undisturbed runs would make it keep. Each score is the validation of the
 * reference run at the round's step. No verdict comes before all scores, and no point runs while it waits.
 */
final class SweepsKeepTheSamePoints implements Invariant {
    private static final class Point {
        private final Map<Integer, Double> scores = new HashMap<>();
        private final Map<Integer, Boolean> verdicts = new HashMap<>();
        private int round;
        private long pausedAt;
        private boolean out;
        private boolean failed;
        private boolean doubted;

        /** Whether a finding has voided the score of this round. */
        private boolean voided;

        private boolean waits() {
            return !out && !voided && scores.containsKey(round);
        }
    }

    private final Map<String, Point> points = new HashMap<>();

    /** Once the journal has lost writes, events may be repeated. */
    private boolean wentBack;

    @Override
    public void onJournalWentBack(long fence) {
        wentBack = true;
    }

    @Override
    public void onJobEvents(SimWorld world, List<JobEvent> events) {
        for (JobEvent event : events) {
            if (event instanceof JobEvent.Submitted submitted && submitted.halving() != null) {
                points.putIfAbsent(event.job(), new Point());
            } else if (event instanceof JobEvent.Judged judged) {
                checkVerdict(world, judged);
            }
        }
        events.stream().filter(event -> points.containsKey(event.job())).forEach(event -> follow(world, event));
    }

    private void follow(SimWorld world, JobEvent event) {
        Point point = requireNonNull(points.get(event.job()));
        if (event instanceof JobEvent.Paused paused) {
            point.pausedAt = paused.step();
            point.round = wentBack && paused.cause().is(ReasonCode.HALVING_ROUND) ? round(paused.cause()) : point.round;
        } else if (event instanceof JobEvent.Scored scored) {
            checkScore(world.job(event.job()), point, scored.cost());
            point.scores.put(point.round, scored.cost());
            point.voided = false;
        } else if (event instanceof JobEvent.Assessed assessed) {
            boolean doubted = assessed.trust().isRepairable()
                    && !assessed.trust().devices().isEmpty();
            point.voided |= doubted && !point.doubted && point.waits();
            point.doubted = doubted;
        } else if (event instanceof JobEvent.Judged judged) {
            point.round = round(judged.cause()) + (judged.kept() ? 1 : 0);
            point.verdicts.put(round(judged.cause()), judged.kept());
            point.out = !judged.kept();
            point.voided = false;
        } else if (event instanceof JobEvent.Launched) {
            require(wentBack || !point.waits(), () -> event.job() + " starts before its verdict");
        } else if (event instanceof JobEvent.Failed) {
            point.failed |= !point.out;
            point.out = true;
        } else if (event instanceof JobEvent.StopAsked || event instanceof JobEvent.Stopped) {
            point.out |= points.size() < world.job(event.job()).point.points();
        } else if (event instanceof JobEvent.Deleted) {
            point.out = true;
        } else if (event instanceof JobEvent.Succeeded) {
            require(
                    point.out
                            || point.round
                                    == world.job(event.job()).point.schedule().rounds(),
                    () -> event.job() + " has skipped a round");
        }
    }

    private static int round(Reason cause) {
        return Integer.parseInt(cause.arguments().get(0).english()) - 1;
    }

    private void checkScore(SimJob job, Point point, double cost) {
        long step = job.point.schedule().steps(job.reference.steps).get(point.round);
        require(point.pausedAt == step, () -> job.id + " halts at step " + point.pausedAt + " instead of " + step);
        double expected = job.reference.decision(step).validationLoss();
        require(
                cost == expected || job.corrupted || job.devices.hasMiscalculated(),
                () -> job.id + " scores " + cost + " instead of " + expected);
    }

    private void checkVerdict(SimWorld world, JobEvent.Judged judged) {
        int round = round(judged.cause());
        SweepPoint own = world.job(judged.job()).point;
        Map<Integer, List<Double>> scores = new TreeMap<>();
        for (SimJob job : world.jobs.stream().filter(each -> each.point != null).toList()) {
            require(
                    job.id != null && points.containsKey(job.id.value()),
                    () -> judged.job() + " is judged before all points are submitted");
            Point point = requireNonNull(points.get(requireNonNull(job.id).value()));
            require(
                    point.out || point.round > round || point.scores.containsKey(round),
                    () -> judged.job() + " is judged before " + job.id + " has a score");
            require(
                    point.out || !point.voided || point.round > round || wentBack,
                    () -> judged.job() + " is judged by a doubtful score of " + job.id);
            boolean failedHere = point.failed && point.round == round && job.world.user.mayExist(job);
            if (failedHere || (point.scores.containsKey(round) && (!point.out || point.verdicts.containsKey(round)))) {
                scores.computeIfAbsent(job.point.setting(), key -> new ArrayList<>())
                        .add(failedHere ? Double.NaN : requireNonNull(point.scores.get(round)));
            }
        }
        long better = scores.keySet().stream()
                .filter(other -> {
                    int order = Double.compare(
                            standing(requireNonNull(scores.get(other))),
                            standing(requireNonNull(scores.get(own.setting()))));
                    return order < 0 || (order == 0 && other < own.setting());
                })
                .count();
        require(
                judged.kept() == (better * own.factor() < scores.size()),
                () -> judged.job() + " is " + judged.cause() + ", but the scores are " + scores);
    }

    /** Simulated losses are below 1. A setting has at most two seeds, so the order of the sum does not matter. */
    private static double standing(List<Double> seeds) {
        double mean = seeds.stream()
                .filter(Double::isFinite)
                .mapToDouble(Double::doubleValue)
                .average()
                .orElse(1);
        return seeds.contains(Double.NaN) ? 1 + mean : mean;
    }
}
