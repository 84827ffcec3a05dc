package org.steelworks.core.protocol;

import java.util.List;
import org.steelworks.core.bucket.SavedBucket;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.AuditResult;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.generation.WorkerMemory;
import org.steelworks.core.kryo.KryoVocabulary;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.InflowMeter;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.AnsweredPrompt;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.reward.Transcript;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;
import org.steelworks.core.spec.MuonSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.ParameterGroup;
import org.steelworks.core.spec.RopeSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec;

/** Assigns Kryo registration ids to the classes of the step protocol. */
public final class ProtocolVocabulary implements KryoVocabulary {
    private static final int FIRST = 256;

    @Override
    public int firstId() {
        return FIRST;
    }

    @Override
    public List<Class<?>> classes() {
        return List.of(
                Digest128.class,
                Base.class,
                Base.Source.class,
                Decision.class,
                Fingerprint.class,
                Generation.class,
                GenerationPlan.class,
                Member.class,
                StopReport.class,
                FeedForwardKind.class,
                MlpKind.class,
                ModelSpec.class,
                TrainSpec.class,
                TrainSpec.Optimizer.class,
                TrainSpec.Schedule.class,
                TrainSpec.Schedule.Shape.class,
                TrainSpec.Loss.class,
                TrainSpec.Loss.Normalize.class,
                TrainSpec.Precision.class,
                TrainSpec.Device.class,
                TrainSpec.NonFinite.class,
                RunSetup.class,
                StepNotice.Ready.class,
                StepNotice.Stable.class,
                StepNotice.Finished.class,
                StepNotice.Overdue.class,
                StepNotice.NonFinite.class,
                WorkerProtocol.EnterRun.class,
                WorkerProtocol.Stop.class,
                WorkerProtocol.Enter.class,
                WorkerProtocol.Recorded.class,
                WorkerProtocol.Leave.class,
                WorkerProtocol.Up.class,
                WorkerProtocol.Offered.class,
                WorkerProtocol.Refused.class,
                WorkerProtocol.Stopped.class,
                WorkerProtocol.Notified.class,
                SavedBucket.class,
                WorkerProtocol.Saved.class,
                WorkerProtocol.SaveFailed.class,
                SlotProtocol.Claim.class,
                SlotProtocol.Deliver.class,
                SlotProtocol.Expel.class,
                SlotProtocol.Release.class,
                SlotProtocol.Claimed.class,
                SlotProtocol.Busy.class,
                SlotProtocol.Heard.class,
                SlotProtocol.Exited.class,
                StableStep.class,
                ValidationLosses.class,
                DataPlace.class,
                WorkerProtocol.Counted.class,
                WorkerProtocol.Unreached.class,
                StepNotice.Settled.class,
                ObjectiveSpec.class,
                ObjectiveSpec.Dpo.class,
                ObjectiveSpec.Grpo.class,
                ObjectiveSpec.Mean.class,
                RunKind.class,
                StepNotice.Failed.class,
                WorkerProtocol.Answered.class,
                AnsweredPrompt.class,
                AnsweredPrompt.Scored.class,
                RewardFunction.Verdict.class,
                StepNotice.Differs.class,
                StepNotice.Computed.class,
                AttentionSpec.class,
                AttentionSpec.Bias.class,
                RopeSpec.class,
                FeedForwardSpec.class,
                RopeSpec.Scaling.class,
                StepNotice.Heartbeat.class,
                Progress.class,
                Activity.class,
                GenerationPlan.BaseValidation.class,
                WorkerProtocol.Save.class,
                WorkerProtocol.Opening.class,
                WorkerProtocol.Reattach.class,
                SlotProtocol.ExpelIfSilent.class,
                Reason.class,
                SlotProtocol.Leaving.class,
                StepNotice.WithoutTcp.class,
                Arithmetic.class,
                LoraSpec.class,
                TrainSpec.ReduceDtype.class,
                StepNotice.Waited.class,
                ObjectiveSpec.Sft.class,
                ParameterGroup.class,
                MuonSpec.class,
                MuonSpec.RateAdjustment.class,
                SlotProtocol.Exclude.class,
                AuditPlan.class,
                AuditPlan.Mode.class,
                AuditResult.class,
                StepNotice.Audited.class,
                LeafEffort.class,
                WorkerMemory.class,
                SlotProtocol.RepeatPlan.class,
                SlotProtocol.PlanReceived.class,
                WorkerProtocol.OpenLinks.class,
                TrainSpec.ValidationRule.class,
                TrainSpec.Kernels.class,
                ValidationLosses.Batch.class,
                SlotProtocol.Inspect.class,
                SlotProtocol.Inspected.class,
                DeviceRecord.Present.class,
                Exclusion.class,
                DeviceKind.class,
                InflowMeter.Inflow.class,
                BlockSpec.class,
                BlockSpec.Option.class,
                BlockSpec.Multipliers.class,
                BlockSpec.QueryScale.class,
                BlockSpec.DeltaRule.class,
                LayerType.class,
                ModuleRole.class,
                DistillSpec.class,
                LoraSpec.BaseFormat.class,
                FeedbackSpec.class,
                FeedbackSpec.Weight.class,
                EnvironmentSpec.class,
                EnvironmentSpec.Total.class,
                Transcript.class,
                Transcript.Message.class,
                ReplyKey.class,
                ReplyChunk.class,
                WorkerProtocol.ReplySession.class,
                WorkerProtocol.ListReplies.class,
                WorkerProtocol.ReadReply.class,
                WorkerProtocol.AppendReply.class,
                WorkerProtocol.RepliesListed.class,
                WorkerProtocol.ReplyRead.class,
                WorkerProtocol.ReplyChunkWanted.class,
                WorkerProtocol.RepliesUnusable.class,
                WorkerProtocol.Awaiting.class,
                BlockSpec.SharedKeys.class,
                BlockSpec.LayerInputs.class,
                SlotProtocol.Forget.class,
                SlotProtocol.BusyFor.class);
    }
}
