package org.steelworks.ops.lab.bench;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.MediaDriverOwner;
import org.steelworks.core.aeron.StreamPlan;
import org.steelworks.core.recipe.ModelConfigReader;

/** One member of {@link ExchangeBench}: prints its measurement as JSON and ends. */
public final class ExchangeMain {

    private ExchangeMain() {}

    /** @param arguments one JSON object: member, streams, addresses, driver, warmUp, rounds, model */
    public static void main(String[] arguments) throws Exception {
        JsonNode config = JSON.readTree(arguments[0]);
        List<Endpoint> inboxes = new ArrayList<>();
        for (JsonNode stream : config.path("streams")) {
            String address = config.path("addresses").path(inboxes.size()).asText();
            inboxes.add(new Endpoint("bench" + address, stream.asInt(), address, address));
        }
        ExchangeProbe.Settings settings = new ExchangeProbe.Settings(
                config.path("member").asInt(),
                inboxes,
                ModelConfigReader.read(config.path("model").toString(), "the exchange's model"),
                1);
        AeronSettings aeron = AeronSettings.ofProcess();
        String sharedDriverFolder = config.path("driver").asText();
        try (MediaDriverOwner privateDriver = sharedDriverFolder.isEmpty() ? startMachine(aeron, settings) : null;
                ExchangeProbe probe = new ExchangeProbe(
                        settings,
                        aeron,
                        privateDriver == null ? Path.of(sharedDriverFolder) : privateDriver.driverFolder())) {
            System.out.println(JSON.writeValueAsString(probe.run(
                    config.path("warmUp").asInt(), config.path("rounds").asInt())));
        }
    }

    /** Starts what a node would run for this member: the media driver, and a router on the member's port. */
    private static MediaDriverOwner startMachine(AeronSettings aeron, ExchangeProbe.Settings settings) {
        Endpoint inbox = settings.inboxes().get(settings.member());
        MediaDriverOwner driver = MediaDriverOwner.start(
                aeron,
                "bench",
                StreamPlan.sharedMemoryBytes(1, settings.inboxes().size(), aeron));
        try {
            driver.startRouter(inbox.router());
            return driver;
        } catch (RuntimeException e) {
            driver.close();
            throw e;
        }
    }
}
