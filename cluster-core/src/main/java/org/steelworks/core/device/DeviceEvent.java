package org.steelworks.core.device;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A change of the {@link DeviceRecord}. The job journal stores it, so fields may only be added. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "change")
@JsonSubTypes({
    @JsonSubTypes.Type(value = DeviceEvent.Found.class, name = "found"),
    @JsonSubTypes.Type(value = DeviceEvent.Audited.class, name = "audited"),
    @JsonSubTypes.Type(value = DeviceEvent.Disputed.class, name = "disputed"),
    @JsonSubTypes.Type(value = DeviceEvent.Excluded.class, name = "excluded"),
    @JsonSubTypes.Type(value = DeviceEvent.Readmitted.class, name = "readmitted")
})
public sealed interface DeviceEvent {
    record Found(Finding finding) implements DeviceEvent {}

    /** @param cleanMs the time of each device's latest clean audit */
    record Audited(Map<String, Long> cleanMs) implements DeviceEvent {}

    record Disputed(Dispute dispute) implements DeviceEvent {}

    /** Replaces the device's earlier exclusion. */
    record Excluded(Exclusion exclusion) implements DeviceEvent {}

    /**
     * An operator has lifted the device's exclusion and its findings.
     *
     * @param liftedSinceMs the start of the last lifted exclusion, which a journal that has gone back may lack. If absent,
     *     it is the exclusion that the record has
     */
    record Readmitted(String device, long atMs, @Nullable Long liftedSinceMs) implements DeviceEvent {
        public Readmitted(String device, long atMs) {
            this(device, atMs, null);
        }
    }
}
