/** Fast checksums of tensors and frames. */
package org.steelworks.core.digest;
