package org.steelworks.core.run.machine;

import org.steelworks.core.generation.Member;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Writes the run's events, each with the number of the newest generation. */
record Notices(CoordinatorPort port, Generations generations, RunHistory history) {

    void emit(Type type, long step, Reason reason) {
        port.publishEvent(RunNotice.of(type, generations.number(), "", step, reason));
    }

    void emitForMember(Type type, Member member, Reason reason) {
        emitForWorker(type, member.worker().toString(), history.lastAcceptedStep(), reason);
    }

    void emitForWorker(Type type, String worker, long step, Reason reason) {
        port.publishEvent(RunNotice.of(type, generations.number(), worker, step, reason));
    }

    void emitRecovered(long step, double seconds) {
        port.publishEvent(
                new RunNotice(Type.RECOVERED, generations.number(), "", step, ReasonCode.RECOVERED.of(), seconds));
    }
}
