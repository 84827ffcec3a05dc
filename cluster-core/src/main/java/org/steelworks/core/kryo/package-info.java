/** Serialization of control messages, with fixed class ids and bounded input. */
package org.steelworks.core.kryo;
