package org.steelworks.core.kryo;

import com.esotericsoftware.kryo.KryoException;

/** Thrown for an unregistered ID or class. */
final class UnknownWireClass extends KryoException {
    UnknownWireClass(String message) {
        super(message);
    }
}
