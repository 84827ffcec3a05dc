package org.steelworks.core.node;

import com.typesafe.config.ConfigFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import sun.misc.Signal;

/**
 * An idle node in its own process. It leaves the cluster on SIGTERM, as {@code steel node} does. After each membership
 * change it prints the members that are up and reachable, as {@code sees [a, b]}.
 */
public final class NodeProcess {
    private NodeProcess() {}

    /** Returns the command that starts the process. Append the settings as arguments. */
    public static List<String> command() {
        return List.of(
                System.getProperty("java.home") + "/bin/java",
                "--add-opens",
                "java.base/jdk.internal.misc=ALL-UNNAMED",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx128m",
                "-Djava.net.preferIPv4Stack=true",
                "-cp",
                System.getProperty("java.class.path"),
                NodeProcess.class.getName());
    }

    /** Runs the node. Each argument is a {@code key = value} setting. */
    public static void main(String[] arguments) throws InterruptedException {
        CountDownLatch shutdownSignal = new CountDownLatch(1);
        Signal.handle(new Signal("TERM"), signal -> shutdownSignal.countDown());
        NodeSettings settings = NodeSettings.from(
                ConfigFactory.parseString(String.join("\n", arguments)).withFallback(ConfigFactory.load()));
        try (Node node = Node.start(settings, incarnation -> guardian())) {
            shutdownSignal.await();
        }
        System.exit(0);
    }

    private static Behavior<Void> guardian() {
        return Behaviors.setup(context -> {
            context.spawn(
                    MembershipWatcher.create(context.spawn(
                            Behaviors.receiveMessage(view -> {
                                printMembers(view);
                                return Behaviors.same();
                            }),
                            "views")),
                    "membership");
            return Behaviors.empty();
        });
    }

    private static void printMembers(ClusterView view) {
        List<String> reachable = new ArrayList<>();
        for (ClusterView.Member member : view.members()) {
            if (member.reachable() && member.status().equals("up")) {
                reachable.add(member.node());
            }
        }
        reachable.sort(null);
        System.out.writeBytes(("sees " + reachable + "\n").getBytes(StandardCharsets.UTF_8));
    }
}
