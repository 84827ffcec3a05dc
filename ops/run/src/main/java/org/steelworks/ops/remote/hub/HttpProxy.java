package org.steelworks.ops.remote.hub;

import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.hub.HubException;

/**
 * A {@link ProxyChoice} for a client that cannot use SOCKS.
 *
 * @param user null, like the password, if the proxy needs no login
 */
public record HttpProxy(URI address, String user, String password) {
    /** Returns empty if the environment names no HTTP proxy for the target. */
    public static Optional<HttpProxy> of(Map<String, String> environment, URI target) throws HubException {
        ProxyChoice choice = ProxyChoice.of(new HubSettings(environment, Duration.ZERO), target);
        if (choice.proxy().type() != Proxy.Type.HTTP) {
            return Optional.empty();
        }
        InetSocketAddress socket = (InetSocketAddress) choice.proxy().address();
        URI address = URI.create("http://" + socket.getHostString() + ":" + socket.getPort());
        PasswordAuthentication login = choice.login();
        return Optional.of(
                login == null
                        ? new HttpProxy(address, null, null)
                        : new HttpProxy(address, login.getUserName(), new String(login.getPassword())));
    }

    @Override
    public String toString() {
        return address.toString();
    }
}
