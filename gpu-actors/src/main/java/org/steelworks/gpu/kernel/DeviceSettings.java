package org.steelworks.gpu.kernel;

/**
 * The settings of a device thread.
 *
 * @param threads the number of intra-op threads. It is fixed, because fp32 results depend on it.
 * @param queueCapacity the maximum number of queued tasks
 */
public record DeviceSettings(int threads, int queueCapacity) {
    /** One thread, so that results do not depend on the machine's cores. */
    public static final DeviceSettings DEFAULT = new DeviceSettings(1, 64);

    public DeviceSettings {
        if (threads < 1 || queueCapacity < 1) {
            throw new IllegalArgumentException(
                    "threads " + threads + " and queue capacity " + queueCapacity + " must be at least 1");
        }
    }
}
