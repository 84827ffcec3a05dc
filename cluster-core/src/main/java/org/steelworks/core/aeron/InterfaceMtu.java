package org.steelworks.core.aeron;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.Collections;

/** Fits UDP frames to a network interface. Larger packets are fragmented by their sender, or dropped by their receiver. */
public final class InterfaceMtu {
    /** Of IPv4 and UDP. */
    public static final int HEADER_BYTES = 28;

    /** Fits an MTU of 1280, the smallest that tunnels commonly have. */
    static final int SAFE_FRAME_BYTES = 1248;

    private InterfaceMtu() {}

    /**
     * Returns the MTU of the interface on which a node listens, or 0 if it is unknown. Behind address translation, a
     * node that listens on all interfaces takes the smallest.
     *
     * @param bind {@code steel.node.bind}
     */
    public static int of(String host, String bind) {
        try {
            boolean all = bind.equals("0.0.0.0");
            InetAddress address = new InetSocketAddress(all || bind.isEmpty() ? host : bind, 0).getAddress();
            NetworkInterface own = address == null ? null : NetworkInterface.getByInetAddress(address);
            if (own != null || !all) {
                return own == null ? 0 : own.getMTU();
            }
            int smallest = 0;
            for (NetworkInterface each : Collections.list(NetworkInterface.getNetworkInterfaces())) {
                if (each.isUp() && (smallest == 0 || each.getMTU() < smallest)) {
                    smallest = each.getMTU();
                }
            }
            return smallest;
        } catch (IOException e) {
            return 0;
        }
    }

    /** Returns the configured frame size, or the largest valid one that fits a known MTU. */
    public static int frameBytes(int configuredBytes, int mtu) {
        int fitting = Math.max(AeronSettings.MIN_MTU, (mtu - HEADER_BYTES) / 32 * 32);
        return mtu == 0 ? configuredBytes : Math.min(configuredBytes, fitting);
    }
}
