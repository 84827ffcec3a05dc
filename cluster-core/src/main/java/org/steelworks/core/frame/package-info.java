/** The binary frames of the data plane, and their reassembly. */
package org.steelworks.core.frame;
