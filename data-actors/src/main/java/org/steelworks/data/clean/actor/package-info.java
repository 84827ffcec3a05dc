/** Preprocessing actors. A coordinator assigns the units of a plan to data nodes or to its own process. */
package org.steelworks.data.clean.actor;
