/** Files that users send to a cluster for their jobs: stored by content, separately for each token, until they expire. */
package org.steelworks.ops.transfer.upload;
