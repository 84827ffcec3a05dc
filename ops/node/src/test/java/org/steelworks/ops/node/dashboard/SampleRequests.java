package org.steelworks.ops.node.dashboard;

import java.util.Map;
import org.steelworks.ops.node.access.Permissions;
import org.steelworks.ops.node.dashboard.page.PageRequest;

/** Page requests for tests that render without a server. */
final class SampleRequests {
    /** The request of a reader who is offered every button. */
    static final PageRequest ADMIN = new PageRequest(Map.of(), new Permissions((method, path) -> true, job -> true));

    private SampleRequests() {}
}
