/** What the larger commands do, apart from parsing options. This layer does not use picocli. */
package org.steelworks.ops.workflow;
