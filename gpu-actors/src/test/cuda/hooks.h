// What the stand-in's driver offers to operators.cpp, which is loaded after libtorch.
#pragma once

#pragma GCC visibility push(default)
extern "C" {

bool stand_in_computes();

// The readable address of the values that belong to an address in device memory.
void* stand_in_values(const void* device_address);

// How many kernels the calling thread has launched.
long stand_in_thread_launches();

// The same without the kernels that NVRTC compiled, which compute their own values.
long stand_in_thread_library_launches();
}
#pragma GCC visibility pop
