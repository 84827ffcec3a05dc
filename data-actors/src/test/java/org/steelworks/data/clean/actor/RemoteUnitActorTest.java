package org.steelworks.data.clean.actor;

import java.time.Duration;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.testkit.InterruptAfter;
import org.steelworks.data.clean.recipe.RecipeText;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.unit.UnitTally;
import org.steelworks.text.encoding.Encoding;

@InterruptAfter(60)
class RemoteUnitActorTest {
    private static final ActorTestKit KIT = ActorKits.create(ManualTime.config());
    private static final String ATTEMPT = "a-1";

    private final ManualTime time = ManualTime.get(KIT.system());
    private TestProbe<UnitHost.Command> host;
    private TestProbe<UnitReport> reports;
    private ActorRef<RemoteUnit.Command> unit;
    private UnitHost.Do request;

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    @BeforeEach
    void startUnit() {
        host = KIT.createTestProbe(UnitHost.Command.class);
        reports = KIT.createTestProbe(UnitReport.class);
        UnitOrder unitOrder = new UnitOrder(
                ATTEMPT,
                "a",
                "/out/.prepare-0",
                new UnitOrder.Rules(new RecipeText("/r.yaml", ""), "0a", "texts", "text", ReadingRules.CORRECTED, 0, 9),
                new UnitOrder.Piece(0, 0, 1, "a", "/in/a", 1, 2, RawFormat.JSONL, Container.LINES, Encoding.UTF_8),
                null);
        unit = KIT.spawn(RemoteUnit.create(host.getRef(), unitOrder, reports.getRef()));
        request = host.expectMessageClass(UnitHost.Do.class);
    }

    @Test
    void shouldResendTheRequestUntilAResultArrives() {
        host.expectNoMessage(Duration.ofMillis(50));
        time.timePasses(RemoteUnit.RESEND_INTERVAL);
        host.expectMessage(request);
        request.replyTo().tell(new UnitReport.Read(ATTEMPT, 5));
        reports.expectMessage(new UnitReport.Read(ATTEMPT, 5));
        time.timePasses(RemoteUnit.RESEND_INTERVAL);
        host.expectMessage(request);

        UnitReport done = new UnitReport.Done(ATTEMPT, UnitTally.NONE);
        request.replyTo().tell(done);

        reports.expectMessage(done);
        reports.expectTerminated(unit);
        time.timePasses(RemoteUnit.RESEND_INTERVAL);
        host.expectNoMessage(Duration.ofMillis(50));
    }

    @Test
    void shouldReportTheUnitAsLostWhenItsHostStops() {
        host.stop();

        reports.expectMessage(new UnitReport.Returned(ATTEMPT, UnitReport.Why.LOST, "it left the cluster"));
        reports.expectTerminated(unit);
    }

    @Test
    void shouldForwardARefusal() {
        UnitReport refused = new UnitReport.Returned(ATTEMPT, UnitReport.Why.UNFIT, "a file is missing");
        request.replyTo().tell(new UnitReport.Failed("another-1", "not mine"));
        request.replyTo().tell(refused);

        reports.expectMessage(refused);
        reports.expectTerminated(unit);
    }
}
