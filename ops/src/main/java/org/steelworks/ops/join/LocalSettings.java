package org.steelworks.ops.join;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;

/** The settings that a machine adds to those of its join file. */
public record LocalSettings(Config values) {
    public static final LocalSettings NONE = new LocalSettings(ConfigFactory.empty());
}
