/** Control messages between coordinators, nodes and workers. */
package org.steelworks.core.protocol;
