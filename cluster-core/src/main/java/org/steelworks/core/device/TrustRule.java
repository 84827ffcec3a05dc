package org.steelworks.core.device;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Derives the state of a step's weights from the work that led to them. The worst state decides. */
final class TrustRule {
    private TrustRule() {}

    /** Returns the state that a run's own work gives a step. {@link Long#MAX_VALUE} stands for the newest step. */
    static Trust at(long step, List<WorkSpan> work) {
        return doubt(step, work).or(() -> revocation(step, work)).orElseGet(() -> withoutDoubt(step, work));
    }

    /** Returns the state of a step of a run that began with the weights of another run. */
    static Trust at(long step, List<WorkSpan> work, DeviceHistory.Start start) {
        List<WorkSpan> inherited = start.spans();
        Optional<Trust> startDoubt = doubt(Long.MAX_VALUE, inherited);
        if (startDoubt.isPresent()) {
            Trust cause = startDoubt.get();
            Reason reason = ReasonCode.TRUST_START_DOUBTFUL.of(start.step(), start.run(), cause.reason());
            return new Trust(Trust.State.DOUBTFUL, reason, 0, true, cause.devices());
        }
        Trust own = at(step, work);
        // A model from elsewhere names no devices, so every finding revokes it. That alone deserves no warning.
        Optional<Trust> startRevoked = revocation(
                Long.MAX_VALUE,
                inherited.stream()
                        .filter(each -> !(each.participant() instanceof Participant.UnknownWorkers))
                        .toList());
        if (startRevoked.isPresent() && !own.isDoubtful()) {
            Trust cause = startRevoked.get();
            Reason reason = ReasonCode.TRUST_START_REVOKED.of(start.step(), start.run(), cause.reason());
            return new Trust(Trust.State.UNCHECKED, reason, 0, false, cause.devices());
        }
        return !own.isMarked() && inherited.stream().anyMatch(each -> each.is(Trust.State.UNCHECKED))
                ? Trust.of(Trust.State.UNCHECKED, ReasonCode.TRUST_START_UNCHECKED.of(start.step(), start.run()))
                : own;
    }

    /** Returns the doubt that this work casts on a step, if there is one. */
    static Optional<Trust> doubt(long step, List<WorkSpan> work) {
        List<WorkSpan> doubtful = affecting(step, Trust.State.DOUBTFUL, work).toList();
        if (doubtful.isEmpty()) {
            return Optional.empty();
        }
        long lastGoodStep = firstStep(doubtful.stream()).orElseThrow() - 1;
        List<String> devices = doubtful.stream()
                .filter(each -> each.standing() instanceof Standing.Faulty)
                .map(each -> each.participant().device())
                .distinct()
                .toList();
        return Optional.of(
                new Trust(Trust.State.DOUBTFUL, reason(doubtful, lastGoodStep), lastGoodStep, false, devices));
    }

    /** Returns the workers whose doubtful work affects a step. */
    static List<String> doubtedWorkers(long step, List<WorkSpan> work) {
        return workers(affecting(step, Trust.State.DOUBTFUL, work));
    }

    private static Reason reason(List<WorkSpan> doubtful, long lastGoodStep) {
        for (WorkSpan each : doubtful) {
            if (each.standing() instanceof Standing.Faulty faulty) {
                return ReasonCode.TRUST_DEVICE_WRONG.of(
                        lastGoodStep, each.participant().worker(), faulty.job());
            }
        }
        return ReasonCode.AUDIT_DISPUTED.of(Names.of(workers(doubtful.stream())), lastGoodStep);
    }

    private static Optional<Trust> revocation(long step, List<WorkSpan> work) {
        List<WorkSpan> revoked = affecting(step, Trust.State.UNCHECKED, work)
                .filter(WorkSpan::isRevoked)
                .toList();
        if (revoked.isEmpty()) {
            return Optional.empty();
        }
        long from = firstStep(revoked.stream()).orElseThrow();
        long to = Math.min(
                step,
                revoked.stream()
                        .mapToLong(each -> each.steps().lastAffected())
                        .max()
                        .orElseThrow());
        List<WorkSpan> known = revoked.stream()
                .filter(each -> each.participant().hasKnownDevice())
                .toList();
        List<String> labels =
                known.stream().map(each -> label(each.participant())).distinct().toList();
        Reason reason = known.isEmpty()
                ? ReasonCode.TRUST_REVOKED_UNKNOWN.of(
                        from, to, revoked.get(0).standing().job())
                : ReasonCode.TRUST_REVOKED.of(
                        from, to, Names.of(labels), known.get(0).standing().job());
        List<String> devices = known.stream()
                .map(each -> each.participant().device())
                .distinct()
                .toList();
        return Optional.of(new Trust(Trust.State.UNCHECKED, reason, 0, false, devices));
    }

    private static String label(Participant participant) {
        String worker = participant.worker();
        return participant.card().equals(worker) ? worker : worker + " (" + participant.card() + ")";
    }

    private static Trust withoutDoubt(long step, List<WorkSpan> work) {
        OptionalLong firstUnchecked = firstStep(affecting(step, Trust.State.UNCHECKED, work));
        if (firstUnchecked.isPresent()) {
            return uncheckedAfter(firstUnchecked.getAsLong() - 1);
        }
        long auditedThrough = affecting(step, Trust.State.AUDITED, work)
                .mapToLong(each -> each.steps().to())
                .max()
                .orElse(0);
        boolean covered = auditedThrough > 0 && (step == Long.MAX_VALUE || step <= auditedThrough);
        return covered ? Trust.of(Trust.State.AUDITED, ReasonCode.TRUST_AUDITED.of()) : uncheckedAfter(auditedThrough);
    }

    private static Trust uncheckedAfter(long step) {
        return Trust.of(Trust.State.UNCHECKED, ReasonCode.TRUST_UNCHECKED.of(step));
    }

    private static Stream<WorkSpan> affecting(long step, Trust.State state, List<WorkSpan> work) {
        return work.stream().filter(each -> each.is(state) && each.steps().affects(step));
    }

    private static OptionalLong firstStep(Stream<WorkSpan> work) {
        return work.mapToLong(each -> each.steps().from()).min();
    }

    private static List<String> workers(Stream<WorkSpan> work) {
        return work.map(each -> each.participant().worker()).distinct().toList();
    }
}
