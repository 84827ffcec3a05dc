package org.steelworks.ops.doctor;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.channels.DatagramChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.StreamPlan;
import org.steelworks.ops.join.HostPlace;
import org.steelworks.ops.join.JoinBundle;
import org.steelworks.ops.join.JoinKeys;
import org.steelworks.ops.join.LocalSettings;

/** Looks at a machine that is about to join a cluster with a file. Blocks, at most some 11 s for each control node. */
public final class JoinCheck {
    private static final Duration PATIENCE = Duration.ofSeconds(5);
    private static final Duration REFUSAL = Duration.ofSeconds(1);

    private JoinCheck() {}

    /**
     * Runs the checks.
     *
     * @param workers that the node would have
     * @param local settings that the node would add to those of the file
     */
    public static List<Finding> of(JoinBundle bundle, int workers, LocalSettings local, Clock clock)
            throws IOException {
        JoinKeys keys = JoinKeys.of(bundle);
        String bind = local.bind();
        String listens = bind.isEmpty() ? bundle.host() : bind;
        HostPlace place = HostPlace.of(listens);
        AeronSettings aeron = DoctorSettings.aeron(local);
        JoinFacts facts = new JoinFacts(
                clock.instant(),
                keys.validFrom(),
                keys.issued(),
                bundle.expires(),
                place,
                bind,
                bind.isEmpty() ? bundle.loopback() : Optional.empty(),
                ports(bundle, listens, place, workers),
                controls(bundle, new ControlProbe(keys.context(), PATIENCE, REFUSAL)),
                mtu(listens, place),
                new JoinFacts.Needs(
                        aeron.udpMtuBytes(),
                        aeron.folder(),
                        StreamPlan.sharedMemoryBytes(workers + 1, 1, aeron),
                        aeron.socketBufferBytes()),
                free(aeron.folder()),
                socketBuffer(aeron.socketBufferBytes()));
        return JoinRule.findings(bundle.node(), bundle.host(), facts);
    }

    private static List<JoinFacts.Port> ports(JoinBundle bundle, String listens, HostPlace place, int workers)
            throws UnknownHostException {
        // at another machine's address nobody can listen, which says nothing of the port
        InetAddress at = place.here() ? InetAddress.getByName(listens) : new InetSocketAddress(0).getAddress();
        List<JoinFacts.Port> ports = new ArrayList<>();
        ports.add(new JoinFacts.Port(false, bundle.port(), tcp(new InetSocketAddress(at, bundle.port()))));
        for (int port = bundle.dataPort(); port <= bundle.dataPort() + workers; port++) {
            ports.add(new JoinFacts.Port(true, port, udp(new InetSocketAddress(at, port))));
        }
        return ports;
    }

    private static String tcp(InetSocketAddress address) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(address);
            return "";
        } catch (IOException e) {
            return e.getMessage();
        }
    }

    private static String udp(InetSocketAddress address) {
        try (DatagramChannel socket = DatagramChannel.open()) {
            socket.bind(address);
            return "";
        } catch (IOException e) {
            return e.getMessage();
        }
    }

    private static List<ControlTry> controls(JoinBundle bundle, ControlProbe probe) {
        List<ControlTry> tries = new ArrayList<>();
        String own = bundle.roles().contains("control") ? bundle.host() + ":" + bundle.port() : "";
        for (String control : bundle.control()) {
            if (!control.equals(own)) {
                int colon = control.lastIndexOf(':');
                tries.add(probe.reach(control.substring(0, colon), Integer.parseInt(control.substring(colon + 1))));
            }
        }
        return tries;
    }

    private static int mtu(String listens, HostPlace place) throws IOException {
        boolean onlyInterface = listens.equals("0.0.0.0") && place.own().size() == 1;
        if (!place.here() && !onlyInterface) {
            return 0;
        }
        String address = onlyInterface ? place.own().get(0) : listens;
        NetworkInterface network = NetworkInterface.getByInetAddress(InetAddress.getByName(address));
        return network == null ? 0 : network.getMTU();
    }

    private static long free(Path folder) throws IOException {
        return Files.isDirectory(folder) ? Files.getFileStore(folder).getUsableSpace() : -1;
    }

    private static int socketBuffer(int asked) throws IOException {
        try (DatagramChannel socket = DatagramChannel.open()) {
            socket.setOption(StandardSocketOptions.SO_RCVBUF, asked);
            socket.setOption(StandardSocketOptions.SO_SNDBUF, asked);
            return Math.min(
                    socket.getOption(StandardSocketOptions.SO_RCVBUF),
                    socket.getOption(StandardSocketOptions.SO_SNDBUF));
        }
    }
}
