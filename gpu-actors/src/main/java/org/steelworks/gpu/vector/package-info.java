/** The CPU decoder for dense models. Its bits do not depend on the batch, the threads, the vector width or the JDK. */
package org.steelworks.gpu.vector;
