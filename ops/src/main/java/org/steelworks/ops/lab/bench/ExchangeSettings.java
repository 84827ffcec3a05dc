package org.steelworks.ops.lab.bench;

import com.typesafe.config.ConfigFactory;
import org.steelworks.core.aeron.AeronSettings;

/** Loads this process's {@code steel.aeron} settings. */
public final class ExchangeSettings {
    private ExchangeSettings() {}

    public static AeronSettings aeron() {
        return AeronSettings.from(ConfigFactory.load());
    }
}
