package org.steelworks.ops.admin.doctor;

import com.typesafe.config.ConfigFactory;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.ops.admin.join.LocalSettings;

/** Resolves the {@code steel.aeron} settings that a node on this machine would use. */
final class DoctorSettings {
    private DoctorSettings() {}

    static AeronSettings aeron(LocalSettings local) {
        return AeronSettings.from(local.values().withFallback(ConfigFactory.load()));
    }
}
