package org.steelworks.core.device;

import java.util.List;
import java.util.Map;
import java.util.Random;
import org.steelworks.core.reason.Reason;

/** Draws the changes that a scheduler would make to its record of three devices. */
public final class RandomDeviceEvents {
    private RandomDeviceEvents() {}

    /** @param jobs the jobs that may dispute an audit */
    public static List<DeviceEvent> next(DeviceRecord record, List<String> jobs, long nowMs, Random random) {
        int index = random.nextInt(3);
        String device = "GPU-" + index;
        String worker = "node/w" + index;
        Reason reason = Reason.plain("at " + nowMs);
        return switch (random.nextInt(6)) {
            case 0 -> List.of(new DeviceEvent.Audited(Map.of(device, nowMs, "GPU-" + (index + 1), nowMs - 1)));
            case 1 ->
                record.onFinding(
                        new Finding(device, worker, "sft-0001", reason, random.nextBoolean(), nowMs, 0, 0),
                        random.nextBoolean(),
                        List.of());
            case 2 -> record.onPresent(new DeviceRecord.Present(worker, device, new Exclusion(reason, false, nowMs)));
            case 3 -> record.onReadmission(worker, device, nowMs);
            default ->
                jobs.isEmpty()
                        ? List.of()
                        : record.onDispute(
                                new Dispute(jobs.get(random.nextInt(jobs.size())), List.of(device), reason, nowMs));
        };
    }
}
