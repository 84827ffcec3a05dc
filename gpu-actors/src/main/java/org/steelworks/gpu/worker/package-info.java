/** The engine that runs the step protocol in a worker process. */
package org.steelworks.gpu.worker;
