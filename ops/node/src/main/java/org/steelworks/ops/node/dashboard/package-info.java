/** The dashboard's pages, in English and Chinese. */
package org.steelworks.ops.node.dashboard;
