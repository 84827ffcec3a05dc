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
        JsonNode told = JSON.readTree(arguments[0]);
        List<Endpoint> inboxes = new ArrayList<>();
        for (JsonNode stream : told.path("streams")) {
            String address = told.path("addresses").path(inboxes.size()).asText();
            inboxes.add(new Endpoint("bench" + address, stream.asInt(), address));
        }
        ExchangeProbe.Settings settings = new ExchangeProbe.Settings(
                told.path("member").asInt(),
                inboxes,
                ModelConfigReader.read(told.path("model").toString(), "the exchange's model"),
                1);
        AeronSettings aeron = ExchangeSettings.aeron();
        String shared = told.path("driver").asText();
        try (MediaDriverOwner own = shared.isEmpty()
                        ? MediaDriverOwner.start(aeron, "bench", StreamPlan.sharedMemoryBytes(1, inboxes.size(), aeron))
                        : null;
                ExchangeProbe probe =
                        new ExchangeProbe(settings, aeron, own == null ? Path.of(shared) : own.driverFolder())) {
            System.out.println(JSON.writeValueAsString(
                    probe.run(told.path("warmUp").asInt(), told.path("rounds").asInt())));
        }
    }
}
