package org.steelworks.ops.admin.doctor;

import com.typesafe.config.ConfigFactory;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.ops.admin.join.LocalSettings;

/** {@code steel.aeron} as a node of this machine would have it. */
final class DoctorSettings {
    private DoctorSettings() {}

    static AeronSettings aeron(LocalSettings local) {
        return AeronSettings.from(local.values().withFallback(ConfigFactory.load()));
    }
}
