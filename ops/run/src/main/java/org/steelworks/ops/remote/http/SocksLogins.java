package org.steelworks.ops.remote.http;

import java.net.Authenticator;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Gives each SOCKS proxy its login. Java asks only the process's default authenticator for it. Thread-safe. */
final class SocksLogins extends Authenticator {
    private static final SocksLogins INSTANCE = new SocksLogins();

    /** By host and port. The environment names few proxies. */
    private final Map<String, PasswordAuthentication> logins = new ConcurrentHashMap<>();

    private SocksLogins() {}

    static void add(ProxyChoice choice) {
        InetSocketAddress proxy = (InetSocketAddress) choice.proxy().address();
        INSTANCE.logins.put(
                proxy.getHostString() + ":" + proxy.getPort(),
                new PasswordAuthentication(choice.user(), choice.password().toCharArray()));
        Authenticator.setDefault(INSTANCE);
    }

    @Override
    protected PasswordAuthentication getPasswordAuthentication() {
        return "SOCKS5".equals(getRequestingProtocol())
                ? logins.get(getRequestingHost() + ":" + getRequestingPort())
                : null;
    }
}
