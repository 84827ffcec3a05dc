package org.steelworks.data.clean.program;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.steelworks.core.reward.ScoringProgram;

/**
 * Lends each thread a copy of a program. The copies outlive a work unit, because loading a classifier can take longer
 * than scoring a small file. A data node does not learn that a job has ended, so unused copies stop by themselves.
 * Thread-safe.
 */
final class ProgramPool {
    private static final long IDLE_CHECK_SECONDS = 30;

    private final Supplier<ScoringProgram> factory;
    private final Semaphore permits;
    private final Deque<ScoringProgram> idle = new ArrayDeque<>();
    private final Set<ScoringProgram> lent = new HashSet<>();
    private boolean checkScheduled;
    private boolean usedSinceCheck;

    ProgramPool(int maxCopies, Supplier<ScoringProgram> factory) {
        this.factory = factory;
        this.permits = new Semaphore(maxCopies);
    }

    /** Waits while all copies are lent. */
    ScoringProgram take() {
        permits.acquireUninterruptibly();
        synchronized (this) {
            ScoringProgram program = idle.isEmpty() ? factory.get() : idle.pop();
            lent.add(program);
            return program;
        }
    }

    synchronized void giveBack(ScoringProgram program) {
        if (lent.remove(program)) {
            idle.push(program);
            usedSinceCheck = true;
            scheduleCheck();
        }
        permits.release();
    }

    private void scheduleCheck() {
        if (!checkScheduled) {
            checkScheduled = true;
            CompletableFuture.delayedExecutor(IDLE_CHECK_SECONDS, TimeUnit.SECONDS)
                    .execute(this::stopIfUnused);
        }
    }

    private synchronized void stopIfUnused() {
        checkScheduled = false;
        if (usedSinceCheck || !lent.isEmpty()) {
            usedSinceCheck = false;
            scheduleCheck();
        } else {
            stopAll();
        }
    }

    /** Kills all copies, also those that are lent. */
    synchronized void stopAll() {
        idle.forEach(ScoringProgram::close);
        lent.forEach(ScoringProgram::close);
        idle.clear();
        lent.clear();
    }
}
