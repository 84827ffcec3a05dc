package org.steelworks.ops.admin.join;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import org.steelworks.core.node.NodeSettings;

/** The settings that a machine adds to those of its join file. */
public record LocalSettings(Config values) {
    public static final LocalSettings NONE = new LocalSettings(ConfigFactory.empty());

    /**
     * Returns a copy with the address of {@code --bind}, which overrides the file. Returns this if the address is null.
     */
    public LocalSettings withBind(String address) {
        return address == null
                ? this
                : new LocalSettings(
                        values.withValue(NodeSettings.BIND, ConfigValueFactory.fromAnyRef(address, "--bind")));
    }

    /** Returns the bind address, or an empty string to bind to the advertised address. */
    public String bind() {
        return values.withFallback(ConfigFactory.load()).getString(NodeSettings.BIND);
    }
}
