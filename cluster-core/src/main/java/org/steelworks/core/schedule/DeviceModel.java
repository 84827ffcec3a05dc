package org.steelworks.core.schedule;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.core.device.DeviceKind;

/** The model of GPU or CPU that a recipe asks for. */
public sealed interface DeviceModel {
    String KEY = "cluster.device_model";

    /** @param value the text of {@link #KEY}, or empty if the recipe does not set it */
    static DeviceModel of(String value) {
        return value.isEmpty() ? new Any() : new Named(value);
    }

    /** Whether a device with this product name has the model. */
    boolean matches(String productName);

    /** The recipe leaves the choice to the scheduler. */
    record Any() implements DeviceModel {
        @Override
        public boolean matches(String productName) {
            return true;
        }
    }

    /** @param text a product name or some of its words, in any case */
    record Named(String text) implements DeviceModel {
        /** Compares whole words, because an A10 is not an A100. */
        @Override
        public boolean matches(String productName) {
            return words(productName).containsAll(words(text));
        }

        boolean isFullName(String productName) {
            return words(productName).equals(words(text));
        }

        /** Returns a kind that stands for the model. It includes no slot, because no slot reports {@link #KEY}. */
        DeviceKind kindWithoutSlots() {
            return new DeviceKind(Map.of(KEY, text));
        }

        private static List<String> words(String name) {
            return Stream.of(name.toLowerCase(Locale.ROOT).split("[^\\p{L}\\p{N}]+"))
                    .filter(word -> !word.isEmpty())
                    .toList();
        }
    }
}
