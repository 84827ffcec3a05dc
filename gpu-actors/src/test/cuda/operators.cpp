// Gives libtorch's CUDA operators their values. Each real operator runs first: it checks its arguments, allocates its
// results and launches kernels, which are only counted. The operator's CPU form then fills in the results.
#include <ATen/Parallel.h>
#include <ATen/core/LegacyTypeDispatch.h>
#include <ATen/core/dispatch/Dispatcher.h>
#include <ATen/ops/from_blob.h>
#include <c10/util/ScopeExit.h>
#include <omp.h>

#include <algorithm>
#include <cstring>

#include "attention.h"
#include "hooks.h"

// libtorch contains MKL, but not its headers.
extern "C" int MKL_Set_Num_Threads_Local(int threads);

namespace {

using at::Tensor;
using c10::DispatchKey;
using c10::IValue;
using Values = std::vector<IValue>;

// How an operator's results get their values.
enum class Method {
    // An allocation, whose contents are undefined.
    POISON,
    ATTENTION,
    // The CPU form, even without a launch: a copy between host and device has none.
    TRANSFER,
    // The CPU form, if a kernel was launched. Views and resizing launch none.
    CPU,
    // The same with bf16 widened to fp32. CUDA rounds only the result, while the CPU also rounds factors, or is slow.
    CPU_IN_FP32,
};

Method method_of(const std::string& name) {
    const auto among = [&](std::initializer_list<std::string> names) {
        return std::ranges::any_of(names, [&](const std::string& one) { return name == "aten::" + one; });
    };
    if (is_attention(name)) {
        return Method::ATTENTION;
    }
    if (among({"empty", "empty_strided"})) {
        return Method::POISON;
    }
    if (among({"copy_", "_local_scalar_dense"})) {
        return Method::TRANSFER;
    }
    const bool widened = among({"mm", "bmm", "addmm", "addmm_", "baddbmm", "add", "add_", "mul", "mul_", "_softmax"});
    return widened ? Method::CPU_IN_FP32 : Method::CPU;
}

// ---- Device tensors on the host

bool is_device_tensor(const IValue& value) {
    return value.isTensor() && value.toTensor().defined() && value.toTensor().is_cuda();
}

Tensor host_view(const Tensor& x) {
    if (!is_device_tensor(x)) {
        return x;
    }
    void* values = x.numel() == 0 ? nullptr : stand_in_values(x.const_data_ptr());
    return at::from_blob(values, x.sizes(), x.strides(), x.options().device(at::kCPU));
}

// Sets every bit, which gives NaN or -1. Code that reads an element before writing it then gets a wrong result.
void poison(const IValue& value) {
    if (is_device_tensor(value) && value.toTensor().numel() > 0) {
        const c10::Storage& storage = value.toTensor().storage();
        memset(stand_in_values(storage.data()), 0xff, storage.nbytes());
    }
}

Values on_host(c10::ArrayRef<IValue> values, bool widen) {
    Values converted;
    for (const IValue& value : values) {
        if (is_device_tensor(value)) {
            // Operators recognize work in place by a tensor that is given twice.
            const auto first = std::find_if(values.begin(), &value, [&](const IValue& other) { return other.is(value); });
            if (first != &value) {
                converted.push_back(converted[first - values.begin()]);
            } else {
                const Tensor view = host_view(value.toTensor());
                converted.emplace_back(widen && view.scalar_type() == at::kBFloat16 ? view.to(at::kFloat) : view);
            }
        } else if (value.isList()) {
            c10::impl::GenericList list(value.toList().elementType());
            const Values elements = on_host(value.toListRef(), widen);
            std::copy(elements.begin(), elements.end(), std::back_inserter(list));
            converted.emplace_back(list);
        } else {
            converted.push_back(value.isDevice() ? IValue(at::Device(at::kCPU)) : value);
        }
    }
    return converted;
}

// The result keeps the type and the strides that the real operator chose.
void fill(const Tensor& result, const Tensor& computed) {
    if (result.defined()) {
        TORCH_CHECK(result.sizes() == computed.sizes(), "stand-in: a result has the shape ", result.sizes(),
                    " on CUDA and ", computed.sizes(), " on the CPU");
        const Tensor view = host_view(result);
        if (view.const_data_ptr() != computed.const_data_ptr()) {
            view.copy_(computed);
        }
    }
}

// ---- Computing one call

// GemmRate multiplies large square matrices and ignores the result. A CPU would need minutes for that.
bool measures_peak_rate(const c10::OperatorHandle& op, const Values& arguments) {
    if (op.schema().name() != "aten::mm") {
        return false;
    }
    const c10::IntArrayRef shape = arguments[0].toTensor().sizes();
    return shape[0] >= 4096 && shape == arguments[1].toTensor().sizes();
}

void compute_on_cpu(const c10::OperatorHandle& op, const Values& arguments, bool widen, Values& results) {
    if (measures_peak_rate(op, arguments)) {
        host_view(results[0].toTensor()).fill_(NAN);
        return;
    }
    Values computed = on_host(arguments, widen);
    op.redispatchBoxed(c10::DispatchKeySet(DispatchKey::CPU), &computed);
    for (size_t i = 0; i < results.size(); i++) {
        if (results[i].isTensor()) {
            fill(results[i].toTensor(), computed[i].toTensor());
        } else if (results[i].isTensorList()) {
            for (size_t k = 0; k < results[i].toListRef().size(); k++) {
                fill(results[i].toListRef()[k].toTensor(), computed[i].toListRef()[k].toTensor());
            }
        } else {
            results[i] = computed[i];
        }
    }
}

void attend(const c10::OperatorHandle& op, const Values& arguments, const Values& results) {
    std::vector<Tensor> views;
    for (const IValue& result : results) {
        poison(result);
        views.push_back(result.isTensor() ? host_view(result.toTensor()) : Tensor());
    }
    compute_attention(op.schema(), on_host(arguments, false), views);
}

// A GPU's results do not depend on the host's threads, so the CPU forms always run on one.
class OneThread {
public:
    OneThread() : openmp(omp_get_max_threads()), mkl(MKL_Set_Num_Threads_Local(1)) { omp_set_num_threads(1); }
    OneThread(const OneThread&) = delete;
    OneThread& operator=(const OneThread&) = delete;

    ~OneThread() {
        omp_set_num_threads(openmp);
        MKL_Set_Num_Threads_Local(mkl);
    }

private:
    int openmp;
    int mkl;
};

// ---- Replacing the operators

thread_local bool inside_operator = false;
// The thread's launches at the end of its last operator.
thread_local long explained_launches = 0;

class ComputingKernel final : public c10::OperatorKernel {
public:
    ComputingKernel(c10::SafeKernelFunction original, Method how) : cuda(std::move(original)), method(how) {}

    void operator()(const c10::OperatorHandle& op, c10::DispatchKeySet keys, Values* stack) {
        // The outermost operator's CPU form does the work of the operators that it calls.
        if (inside_operator) {
            cuda.callBoxed(op, keys, stack);
            return;
        }
        inside_operator = true;
        const auto leave = c10::make_scope_exit([] {
            inside_operator = false;
            explained_launches = stand_in_thread_library_launches();
        });
        if (stand_in_computes()) {
            compute(op, keys, *stack);
        } else {
            cuda.callBoxed(op, keys, stack);
        }
    }

private:
    void compute(const c10::OperatorHandle& op, c10::DispatchKeySet keys, Values& stack) const {
        TORCH_CHECK(stand_in_thread_library_launches() == explained_launches, "stand-in: a kernel before ", op.schema().name(),
                    " was not computed, because its operator has no CPU form");
        const Values arguments = torch::jit::last(stack, op.schema().arguments().size()).vec();
        cuda.callBoxed(op, keys, &stack);
        Values results = torch::jit::pop(stack, op.schema().returns().size());
        const at::AutoDispatchBelowADInplaceOrView without_autograd;
        at::internal::lazy_init_num_threads();
        const OneThread one_thread;
        if (method == Method::POISON) {
            poison(results[0]);
        } else if (method == Method::ATTENTION) {
            attend(op, arguments, results);
        } else if (method == Method::TRANSFER || stand_in_thread_library_launches() > explained_launches) {
            compute_on_cpu(op, arguments, method == Method::CPU_IN_FP32, results);
        }
        stack.insert(stack.end(), results.begin(), results.end());
    }

    c10::SafeKernelFunction cuda;
    Method method;
};

bool is_computable(const c10::OperatorHandle& op, Method method) {
    return op.hasSchema() &&
           (method == Method::ATTENTION || method == Method::TRANSFER ||
            (op.hasKernelForDispatchKey(DispatchKey::CUDA) && op.hasComputedKernelForDispatchKey(DispatchKey::CPU)));
}

struct IgnoreWarnings : c10::WarningHandler {
    void process(const c10::Warning&) override {}
};

}  // namespace

extern "C" void stand_in_replace_operators() {
    // libtorch warns when a kernel is replaced.
    IgnoreWarnings ignore;
    const c10::WarningUtils::WarningHandlerGuard guard(&ignore);
    // Never destroyed, because a registration ends with its handle.
    static auto* const registrations = new std::vector<c10::RegistrationHandleRAII>;
    c10::Dispatcher& dispatcher = c10::Dispatcher::singleton();
    for (const c10::OperatorName& name : dispatcher.getAllOpNames()) {
        const c10::OperatorHandle op = dispatcher.findOp(name).value();
        const Method method = method_of(name.name);
        if (is_computable(op, method)) {
            auto kernel = c10::KernelFunction::makeFromBoxedFunctor(
                std::make_unique<ComputingKernel>(op.getComputedKernelForDispatchKey(DispatchKey::CUDA), method));
            registrations->push_back(
                dispatcher.registerImpl(name, DispatchKey::CUDA, std::move(kernel), std::nullopt, nullptr, "stand-in"));
        }
    }
}
