package org.steelworks.core.aeron;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.nio.channels.ServerSocketChannel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.tcp.TcpTransport;

/** A process's data port. A worker has one port number for UDP and TCP. */
final class DataPort {
    private static final Logger LOG = LoggerFactory.getLogger(DataPort.class);
    private static final int MAX_ATTEMPTS = 16;

    private DataPort() {}

    /** Returns the listen address for an advertised {@code host:port}. */
    static String listenAddress(String advertised, AeronSettings settings) {
        return settings.bind().isEmpty() ? advertised : settings.bind() + portSuffix(advertised);
    }

    /** Returns the largest UDP frame of a process at an advertised {@code host:port}, or 0 without an address. */
    static int frameBytes(String advertised, AeronSettings settings) {
        if (advertised.isEmpty()) {
            return 0;
        }
        String host = advertised.substring(0, advertised.lastIndexOf(':'));
        return InterfaceMtu.frameBytes(settings.udpMtuBytes(), InterfaceMtu.of(host, settings.bind()));
    }

    /** The port of {@code host:port}, with its colon. */
    static String portSuffix(String address) {
        return address.substring(address.lastIndexOf(':'));
    }

    /**
     * Replaces port 0 with a port that is free for both TCP and UDP. If none is found, returns the inbox unchanged, so
     * that the media driver picks a port or reports the bind error.
     */
    static Endpoint withFreeTcpAndUdpPort(Endpoint inbox, AeronSettings settings) {
        if (!inbox.udp().endsWith(":0")) {
            return inbox;
        }
        InetSocketAddress bindAddress = TcpTransport.socketAddress(listenAddress(inbox.udp(), settings));
        for (int i = 0; i < MAX_ATTEMPTS && !bindAddress.isUnresolved(); i++) {
            try (ServerSocketChannel tcp = ServerSocketChannel.open();
                    DatagramChannel udp = DatagramChannel.open()) {
                int port = tcp.bind(bindAddress).socket().getLocalPort();
                udp.bind(new InetSocketAddress(bindAddress.getAddress(), port));
                String host = inbox.udp().substring(0, inbox.udp().lastIndexOf(':'));
                return new Endpoint(inbox.machine(), inbox.stream(), host + ":" + port);
            } catch (IOException e) {
                LOG.debug("a port of {} is not free for both TCP and UDP", bindAddress, e);
            }
        }
        return inbox;
    }
}
