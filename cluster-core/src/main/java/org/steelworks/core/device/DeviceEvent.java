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
    void accept(Visitor visitor);

    record Found(Finding finding) implements DeviceEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** @param cleanMs the time of each device's latest clean audit */
    record Audited(Map<String, Long> cleanMs) implements DeviceEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    record Disputed(Dispute dispute) implements DeviceEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** Replaces the device's earlier exclusion. */
    record Excluded(Exclusion exclusion) implements DeviceEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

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

        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** Handles every event, so a new event does not compile until each visitor handles it. */
    interface Visitor {
        void on(Found event);

        void on(Audited event);

        void on(Disputed event);

        void on(Excluded event);

        void on(Readmitted event);
    }
}
