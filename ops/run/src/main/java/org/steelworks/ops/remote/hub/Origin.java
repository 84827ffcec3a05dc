package org.steelworks.ops.remote.hub;

import java.net.URI;
import java.util.Optional;
import org.steelworks.core.hub.HubException;

/**
 * A server from which files are downloaded.
 *
 * @param address its URL, without credentials or a trailing slash
 * @param authorization the Authorization header, sent only to this server
 * @param kind its name in messages, such as {@code hub}
 * @param variable the setting that selects another such server
 * @param higherLimit a suffix for the rate-limit hint; may be empty
 */
record Origin(URI address, Optional<String> authorization, String kind, String variable, String higherLimit) {
    static Origin ofHub(HubSettings settings) throws HubException {
        URI address = settings.endpoint();
        Optional<String> bearer = settings.token().map(token -> "Bearer " + token);
        return new Origin(
                address,
                bearer,
                "hub",
                "HF_ENDPOINT",
                bearer.isPresent() ? "" : ", or " + settings.tokenAdvice() + " for a higher limit");
    }

    /** Leaves out the credentials. */
    @Override
    public String toString() {
        return kind + " " + address.getHost();
    }
}
