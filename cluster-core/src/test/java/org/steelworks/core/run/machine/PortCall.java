package org.steelworks.core.run.machine;

import java.util.List;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;

/** One call of a {@link CoordinatorPort} method, with its arguments. The query {@code isLocal} has no record. */
sealed interface PortCall {
    record Stop(Member member, long generation) implements PortCall {}

    record SendPlan(Member member, GenerationPlan plan) implements PortCall {}

    record Acknowledge(Member member, long step) implements PortCall {}

    record Save(Member member, long generation, long step) implements PortCall {}

    record Release(Member member, String reason) implements PortCall {}

    record Expel(Member member, Reason reason) implements PortCall {}

    record ExpelIfSilent(Member member, Reason reason) implements PortCall {}

    record ExcludeFaulty(Member member, Reason reason) implements PortCall {}

    record OnFinding(WorkerId worker, Reason reason) implements PortCall {}

    record OnCleanAudit(long step) implements PortCall {}

    record StoreAudits(AuditRecord record) implements PortCall {}

    record Journal(GenerationPlan plan) implements PortCall {}

    record PersistDataChangePoint(DataPlace changePoint) implements PortCall {}

    record FindBase() implements PortCall {}

    record RecordSteps(List<StableStep> steps) implements PortCall {}

    record Confirm(long step) implements PortCall {}

    record RecordValidation(long step, double loss) implements PortCall {}

    record Part(WorkerProtocol.PartReport report, boolean timed) implements PortCall {}

    record AbandonSave(long step) implements PortCall {}

    record PublishEvent(RunNotice notice) implements PortCall {}

    record Ended(long step, boolean completed) implements PortCall {}

    record Failed(Reason reason) implements PortCall {}
}
