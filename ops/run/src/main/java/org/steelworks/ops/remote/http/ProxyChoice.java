package org.steelworks.ops.remote.http;

import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.core.hub.HubCache;
import org.steelworks.core.hub.HubException;

/**
 * The proxy for one address, from {@code http_proxy}, {@code https_proxy}, {@code all_proxy} and {@code no_proxy}.
 *
 * @param user null, like the password, if the variable has no credentials
 * @param exempt whether the address is loopback or in {@code no_proxy}. Then Java's proxy properties do not apply either
 */
public record ProxyChoice(Proxy proxy, String user, String password, boolean exempt) {
    private static final Pattern ADDRESS = Pattern.compile(
            "(?:(http|socks5h?)://)?(?:([^:]*)(?::(.*))?@)?([\\w.-]+|\\[[0-9a-f:]+])(?::([1-5]?[0-9]{1,4}|6[0-5][0-9]{3}))?/?",
            Pattern.CASE_INSENSITIVE);
    private static final String IPV4 = "[0-9]{1,3}(\\.[0-9]{1,3}){3}";

    public static ProxyChoice of(Map<String, String> environment, URI target) throws HubException {
        HubCache variables = new HubCache(environment);
        String variable = target.getScheme().toLowerCase(Locale.ROOT) + "_proxy";
        Optional<String> configured =
                variables.firstEnvValue(variable, variable.toUpperCase(Locale.ROOT), "all_proxy", "ALL_PROXY");
        String noProxyEntries = variables.firstEnvValue("no_proxy", "NO_PROXY").orElse("");
        boolean exempt = target.getHost().matches("(?i)localhost|127[0-9.]+|\\[::1]")
                || Stream.of(noProxyEntries.split("[,\\s]+")).anyMatch(entry -> matchesNoProxy(entry, target));
        if (exempt || configured.isEmpty()) {
            return new ProxyChoice(Proxy.NO_PROXY, null, null, exempt);
        }
        Matcher address = ADDRESS.matcher(configured.get());
        try {
            if (!address.matches() || configured.get().matches("(?i)(?!http://|socks5h?://)\\w+://.*")) {
                throw new IllegalArgumentException();
            }
            boolean socks = address.group(1) != null && !address.group(1).equalsIgnoreCase("http");
            int port = address.group(5) != null ? Integer.parseInt(address.group(5)) : socks ? 1080 : 80;
            return new ProxyChoice(
                    new Proxy(
                            socks ? Proxy.Type.SOCKS : Proxy.Type.HTTP,
                            InetSocketAddress.createUnresolved(address.group(4), port)),
                    address.group(2) == null ? null : decoded(address.group(2)),
                    address.group(2) == null ? null : decoded(address.group(3)),
                    false);
        } catch (IllegalArgumentException e) {
            // the value is not shown, because it may hold a password
            throw new HubException(
                    HubException.Kind.FAILED,
                    "the proxy in " + variable + " or all_proxy is not a supported address",
                    "write http://[user:password@]host:port or socks5://host:port");
        }
    }

    private static String decoded(String text) {
        return text == null ? "" : URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    /** An entry of {@code no_proxy} is {@code *}, a domain with its subdomains, {@code host:port} or an IPv4 network. */
    private static boolean matchesNoProxy(String entry, URI target) {
        String host = target.getHost().toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        if (entry.matches(IPV4 + "/([12]?[0-9]|3[0-2])") && host.matches(IPV4)) {
            int slash = entry.indexOf('/');
            int hostBits = 32 - Integer.parseInt(entry.substring(slash + 1));
            return ipv4ToLong(entry.substring(0, slash)) >> hostBits == ipv4ToLong(host) >> hostBits;
        }
        String domain = "." + entry.toLowerCase(Locale.ROOT).replaceAll("^\\*?\\.|\\.$", "");
        return entry.equals("*") || ("." + host).endsWith(domain) || ("." + host + ":" + port(target)).endsWith(domain);
    }

    /** The port of an address, or the default of its scheme. */
    public static int port(URI address) {
        return address.getPort() >= 0 ? address.getPort() : "https".equalsIgnoreCase(address.getScheme()) ? 443 : 80;
    }

    private static long ipv4ToLong(String address) {
        return Stream.of(address.split("\\.")).mapToLong(Long::parseLong).reduce(0, (high, low) -> high * 256 + low);
    }

    /** Returns a message suffix that names the proxy without credentials, or an empty string if there is no proxy. */
    public String messageSuffix() {
        return proxy.address() instanceof InetSocketAddress address
                ? " through the proxy " + address.getHostString() + ":" + address.getPort()
                : "";
    }

    /** The error for a proxy's status 407. */
    public HubException loginFailure() {
        return new HubException(
                HubException.Kind.FAILED,
                "the connection" + messageSuffix() + " needs a valid user and password (HTTP 407)",
                "write them into the proxy variable, as in https_proxy=http://user:password@host:port");
    }

    /** Omits the password. */
    @Override
    public String toString() {
        return proxy.toString();
    }
}
