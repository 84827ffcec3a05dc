package org.steelworks.ops.doctor;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import org.steelworks.core.aeron.AeronSettings;

/** {@code steel.aeron} as a node of this machine would have it. */
final class DoctorSettings {
    private DoctorSettings() {}

    static AeronSettings aeron(Config local) {
        return AeronSettings.from(local.withFallback(ConfigFactory.load()));
    }
}
