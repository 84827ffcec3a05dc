/** The dashboard's routes and its sign-in. The subpackages render its pages, in English and Chinese. */
package org.steelworks.ops.node.dashboard;
