package org.steelworks.core.run.machine;

import java.util.function.Function;
import java.util.function.LongPredicate;
import org.steelworks.core.bucket.UpdateUnits;
import org.steelworks.core.digest.Digest128;

/** Builds {@link RunPlanSettings}. By default, two workers train one bucket for 100 steps, without audits. */
final class PlanSettingsBuilder {
    private int leaves = CoordinatorFixture.LEAVES;
    private int[] bucketElements = {10};
    private UpdateUnits units = UpdateUnits.single(1);
    private int minWorkers = 2;
    private int maxWorkers = 2;
    private int replicas = 2;
    private long lastStep = 100;
    private boolean skipNonFinite;
    private LongPredicate snapshotDue = step -> false;
    private long saveEveryNs = 3600 * CoordinatorFixture.SECOND;
    private Function<Digest128[], Digest128> digestFold = parts -> new Digest128(1, 1);
    private AuditSettings audits = AuditSettings.OFF;

    PlanSettingsBuilder leaves(int count) {
        leaves = count;
        return this;
    }

    /** Sets the size of each bucket, and makes each bucket a unit of its own. */
    PlanSettingsBuilder buckets(int... elements) {
        bucketElements = elements;
        return units(UpdateUnits.single(elements.length));
    }

    PlanSettingsBuilder units(UpdateUnits value) {
        units = value;
        return this;
    }

    PlanSettingsBuilder workers(int count) {
        return workers(count, count);
    }

    PlanSettingsBuilder workers(int min, int max) {
        minWorkers = min;
        maxWorkers = max;
        return this;
    }

    PlanSettingsBuilder replicas(int count) {
        replicas = count;
        return this;
    }

    PlanSettingsBuilder lastStep(long step) {
        lastStep = step;
        return this;
    }

    PlanSettingsBuilder skipNonFinite() {
        skipNonFinite = true;
        return this;
    }

    PlanSettingsBuilder snapshotDue(LongPredicate due) {
        snapshotDue = due;
        return this;
    }

    PlanSettingsBuilder saveEveryNs(long ns) {
        saveEveryNs = ns;
        return this;
    }

    PlanSettingsBuilder digestFold(Function<Digest128[], Digest128> fold) {
        digestFold = fold;
        return this;
    }

    PlanSettingsBuilder audits(AuditSettings value) {
        audits = value;
        return this;
    }

    RunPlanSettings build() {
        return new RunPlanSettings(
                leaves,
                bucketElements,
                units,
                minWorkers,
                maxWorkers,
                replicas,
                lastStep,
                RunPlanSettings.WEIGHTS_DIGEST_EVERY,
                skipNonFinite,
                snapshotDue,
                saveEveryNs,
                digestFold,
                audits,
                null);
    }
}
