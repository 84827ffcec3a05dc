// The native functions of DJL's PyTorch engine that Steelworks calls, and those of CudaLibtorch.java.
// DJL's own library exists only for the bundled libtorch. `steel gpu install` compiles this file for any other.
// It must also compile as C++20. A handle is the address of an object that Java owns, and deletes through this library.
#include <ATen/Context.h>
#include <ATen/Parallel.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/from_blob.h>
#include <ATen/ops/zeros.h>
#include <c10/core/AutogradState.h>
#include <c10/core/CachingDeviceAllocator.h>
#include <jni.h>
#include <torch/csrc/jit/python/update_graph_executor_opt.h>
#include <torch/csrc/jit/serialization/import.h>

#include <algorithm>
#include <array>
#include <sstream>

namespace {

using at::Tensor;
using c10::IValue;
using torch::jit::Module;

// ---- Handles and errors

template <class T>
T& object(jlong handle) {
    return *reinterpret_cast<T*>(handle);
}

template <class T>
jlong new_handle(T value) {
    return reinterpret_cast<jlong>(new T(std::move(value)));
}

void throw_in_java(JNIEnv* env, const char* message) {
    if (!env->ExceptionCheck()) {
        env->ThrowNew(env->FindClass("ai/djl/engine/EngineException"), message);
    }
}

// A C++ exception that reaches the JVM would end the process.
template <class Body>
auto guarded(JNIEnv* env, const Body& body) -> decltype(body()) {
    try {
        return body();
    } catch (const c10::Error& error) {
        throw_in_java(env, error.what_without_backtrace());
    } catch (const std::exception& error) {
        throw_in_java(env, error.what());
    }
    return decltype(body())();
}

// ---- Java's values

// The JVM returns null when it has an exception of its own, such as a lack of memory.
template <class Reference>
Reference present(Reference reference) {
    TORCH_CHECK(reference != nullptr, "a call into the JVM failed");
    return reference;
}

std::vector<int64_t> from_java(JNIEnv* env, jlongArray array) {
    std::vector<int64_t> values(env->GetArrayLength(array));
    env->GetLongArrayRegion(array, 0, values.size(), values.data());
    return values;
}

std::string from_java(JNIEnv* env, jbyteArray array) {
    std::string bytes(env->GetArrayLength(array), '\0');
    env->GetByteArrayRegion(array, 0, bytes.size(), reinterpret_cast<jbyte*>(bytes.data()));
    return bytes;
}

std::string from_java(JNIEnv* env, jstring text) {
    std::string bytes(env->GetStringUTFLength(text), '\0');
    env->GetStringUTFRegion(text, 0, env->GetStringLength(text), bytes.data());
    return bytes;
}

jlongArray to_java(JNIEnv* env, c10::IntArrayRef values) {
    jlongArray array = present(env->NewLongArray(values.size()));
    env->SetLongArrayRegion(array, 0, values.size(), values.data());
    return array;
}

template <class T, class Items>
jlongArray new_handles(JNIEnv* env, const Items& items) {
    std::vector<int64_t> handles(items.size());
    std::transform(items.begin(), items.end(), handles.begin(), new_handle<T>);
    return to_java(env, handles);
}

// ---- DJL's types and devices

constexpr at::ScalarType kUnused = at::ScalarType::Undefined;

// In the order of ai.djl.ndarray.types.DataType. The first unused one is its UNKNOWN.
constexpr std::array kTypes = {at::kFloat, at::kDouble,   at::kHalf,         at::kByte, at::kInt, at::kChar,
                               at::kLong,  at::kBool,     at::kComplexFloat, kUnused,   kUnused,  at::kBFloat16,
                               kUnused,    kUnused,       kUnused,           at::kShort};

jint ordinal_of(at::ScalarType type) {
    const auto found = std::ranges::find(kTypes, type);
    return found == kTypes.end() ? ordinal_of(kUnused) : found - kTypes.begin();
}

// DJL describes a device by two numbers: 0 for the CPU or 1 for a GPU, and its index.
c10::Device device(JNIEnv* env, jintArray pair) {
    std::array<jint, 2> numbers{};
    env->GetIntArrayRegion(pair, 0, 2, numbers.data());
    return numbers[0] == 0 ? c10::Device(c10::kCPU) : c10::Device(c10::kCUDA, numbers[1]);
}

at::TensorOptions options(JNIEnv* env, jint type, jintArray where) {
    return at::dtype(kTypes.at(type)).device(device(env, where));
}

}  // namespace

#define DJL(name) JNIEXPORT Java_ai_djl_pytorch_jni_PyTorchLibrary_##name

extern "C" {

// ---- Settings

// The equivalent of torch.use_deterministic_algorithms(True), for the whole process. Flash attention's backward pass then
// adds in a fixed order, and an operator without a deterministic form fails.
void JNIEXPORT Java_org_steelworks_gpu_tensor_CudaLibtorch_useDeterministicAlgorithms(JNIEnv*, jclass) {
    at::globalContext().setDeterministicAlgorithms(true, /*warn_only=*/false);
    // That mode would also fill each new tensor. No kernel reads uninitialized memory.
    at::globalContext().setDeterministicFillUninitializedMemory(false);
}

void DJL(torchSetGradMode)(JNIEnv*, jobject, jboolean on) { c10::GradMode::set_enabled(on); }

void DJL(setGraphExecutorOptimize)(JNIEnv*, jobject, jboolean on) { torch::jit::setGraphExecutorOptimize(on); }

jint DJL(torchGetNumInteropThreads)(JNIEnv* env, jobject) {
    return guarded(env, [] { return static_cast<jint>(at::get_num_interop_threads()); });
}

jint DJL(torchGetNumThreads)(JNIEnv* env, jobject) {
    return guarded(env, [] { return at::get_num_threads(); });
}

void DJL(torchSetNumThreads)(JNIEnv* env, jobject, jint count) {
    guarded(env, [&] { at::set_num_threads(count); });
}

void DJL(torchShowConfig)(JNIEnv* env, jobject, jobject features) {
    guarded(env, [&] {
        jmethodID add = present(env->GetMethodID(env->GetObjectClass(features), "add", "(Ljava/lang/Object;)Z"));
        for (const auto& [name, has] : {std::pair{"CUDA", at::hasCUDA()}, {"MKL", at::hasMKL()},
                                        {"MKLDNN", at::hasMKLDNN()}, {"OPENMP", at::hasOpenMP()}}) {
            if (has) {
                env->CallBooleanMethod(features, add, present(env->NewStringUTF(name)));
            }
        }
    });
}

void DJL(torchCudaEmptyCache)(JNIEnv* env, jobject) {
    guarded(env, [] {
        if (c10::DeviceAllocator* cache = at::getDeviceAllocator(c10::kCUDA); cache->initialized()) {
            cache->emptyCache();
        }
    });
}

// ---- Tensors. All are dense, and Java never asks for one that requires a gradient.

jlong DJL(torchEmpty)(JNIEnv* env, jobject, jlongArray shape, jint type, jint, jintArray where, jboolean) {
    return guarded(env, [&] { return new_handle(at::empty(from_java(env, shape), options(env, type, where))); });
}

jlong DJL(torchZeros)(JNIEnv* env, jobject, jlongArray shape, jint type, jint, jintArray where, jboolean) {
    return guarded(env, [&] { return new_handle(at::zeros(from_java(env, shape), options(env, type, where))); });
}

jlong DJL(torchFromBlob)(JNIEnv* env, jobject, jobject buffer, jlongArray shape, jint type, jint, jintArray where, jboolean) {
    return guarded(env, [&] {
        const Tensor view = at::from_blob(env->GetDirectBufferAddress(buffer), from_java(env, shape), kTypes.at(type));
        return new_handle(view.to(device(env, where)));
    });
}

jlong DJL(torchTo)(JNIEnv* env, jobject, jlong tensor, jint type, jintArray where) {
    return guarded(env, [&] { return new_handle(object<Tensor>(tensor).to(options(env, type, where))); });
}

jlong DJL(torchToContiguous)(JNIEnv* env, jobject, jlong tensor) {
    return guarded(env, [&] { return new_handle(object<Tensor>(tensor).contiguous()); });
}

jboolean DJL(torchIsContiguous)(JNIEnv*, jobject, jlong tensor) { return object<Tensor>(tensor).is_contiguous(); }

jint DJL(torchLayout)(JNIEnv*, jobject, jlong) { return 0; }

jint DJL(torchDType)(JNIEnv*, jobject, jlong tensor) { return ordinal_of(object<Tensor>(tensor).scalar_type()); }

jlongArray DJL(torchSizes)(JNIEnv* env, jobject, jlong tensor) {
    return guarded(env, [&] { return to_java(env, object<Tensor>(tensor).sizes()); });
}

jintArray DJL(torchDevice)(JNIEnv* env, jobject, jlong tensor) {
    return guarded(env, [&] {
        const c10::Device where = object<Tensor>(tensor).device();
        const std::array<jint, 2> numbers = {where.is_cuda(), where.index()};
        jintArray pair = present(env->NewIntArray(2));
        env->SetIntArrayRegion(pair, 0, 2, numbers.data());
        return pair;
    });
}

jobject DJL(torchDirectByteBuffer)(JNIEnv* env, jobject, jlong tensor) {
    return guarded(env, [&] {
        const Tensor& host = object<Tensor>(tensor);
        return env->NewDirectByteBuffer(host.data_ptr(), host.nbytes());
    });
}

void DJL(torchDeleteTensor)(JNIEnv*, jobject, jlong tensor) { delete &object<Tensor>(tensor); }

// ---- The arguments and results of kernels

jlong DJL(iValueFromTensor)(JNIEnv*, jobject, jlong tensor) { return new_handle(IValue(object<Tensor>(tensor))); }

jlong DJL(iValueFromTensorList)(JNIEnv* env, jobject, jlongArray tensors) {
    return guarded(env, [&] {
        c10::List<Tensor> list;
        std::ranges::for_each(from_java(env, tensors), [&](jlong tensor) { list.push_back(object<Tensor>(tensor)); });
        return new_handle(IValue(list));
    });
}

jboolean DJL(iValueIsTensor)(JNIEnv*, jobject, jlong value) { return object<IValue>(value).isTensor(); }
jboolean DJL(iValueIsTensorList)(JNIEnv*, jobject, jlong value) { return object<IValue>(value).isTensorList(); }
jboolean DJL(iValueIsMap)(JNIEnv*, jobject, jlong value) { return object<IValue>(value).isGenericDict(); }
jboolean DJL(iValueIsList)(JNIEnv*, jobject, jlong value) { return object<IValue>(value).isList(); }
jboolean DJL(iValueIsTuple)(JNIEnv*, jobject, jlong value) { return object<IValue>(value).isTuple(); }
jboolean DJL(iValueIsString)(JNIEnv*, jobject, jlong value) { return object<IValue>(value).isString(); }

jlong DJL(iValueToTensor)(JNIEnv* env, jobject, jlong value) {
    return guarded(env, [&] { return new_handle(object<IValue>(value).toTensor()); });
}

jlongArray DJL(iValueToTensorList)(JNIEnv* env, jobject, jlong value) {
    return guarded(env, [&] { return new_handles<Tensor>(env, object<IValue>(value).toTensorVector()); });
}

jlongArray DJL(iValueToIValueList)(JNIEnv* env, jobject, jlong value) {
    return guarded(env, [&] { return new_handles<IValue>(env, object<IValue>(value).toListRef()); });
}

jlongArray DJL(iValueToIValueTuple)(JNIEnv* env, jobject, jlong value) {
    return guarded(env, [&] { return new_handles<IValue>(env, object<IValue>(value).toTupleRef().elements()); });
}

void DJL(torchDeleteIValue)(JNIEnv*, jobject, jlong value) { delete &object<IValue>(value); }

// ---- Modules

// The overload for an InputStream.
jlong DJL(moduleLoad__Ljava_io_InputStream_2_3IZ_3BJ)(JNIEnv* env, jobject, jobject stream, jintArray where, jboolean,
                                                      jbyteArray, jlong) {
    return guarded(env, [&] {
        jmethodID read = present(env->GetMethodID(env->GetObjectClass(stream), "readAllBytes", "()[B"));
        std::istringstream archive(from_java(env, static_cast<jbyteArray>(present(env->CallObjectMethod(stream, read)))));
        return new_handle(torch::jit::load(archive, device(env, where)));
    });
}

// Autograd follows the thread's grad mode, and the method runs on the thread's stream.
jlong DJL(moduleRunMethod)(JNIEnv* env, jobject, jlong module, jstring method, jlongArray arguments, jboolean, jboolean) {
    return guarded(env, [&] {
        // Otherwise a GPU's backward pass moves to a thread of libtorch's, which starts without a CUDA context.
        c10::AutogradState::get_tls_state().set_multithreading_enabled(false);
        const std::vector<int64_t> handles = from_java(env, arguments);
        std::vector<IValue> stack(handles.size());
        std::ranges::transform(handles, stack.begin(), object<IValue>);
        return new_handle(object<Module>(module).get_method(from_java(env, method))(std::move(stack)));
    });
}

void DJL(torchDeleteModule)(JNIEnv*, jobject, jlong module) { delete &object<Module>(module); }

}  // extern "C"
