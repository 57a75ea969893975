// operator new that throws when there is no memory left, as the language has it. The heap this program is linked with,
// mimalloc, is built as C by most distributions, and its own operator new then ends the process.
//
// Whoever asks for a megabyte at once will hold many: from then on memory comes in pages of two megabytes where the kernel has
// them. A long history is read in two thirds of the time so, for it costs one fault in place of 512.
//
// Only for the program itself: sanitizers bring a heap and operators of their own.
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__) && !defined(FL_LINKS_SANITIZERS)

#include <mimalloc.h>
#include <sys/mman.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <new>

namespace {

constexpr std::size_t much = std::size_t{1} << 20U;

// The segment of mimalloc's that is in use already, too.
void use_large_pages(const void* memory) noexcept {
  constexpr std::uintptr_t segment = std::uintptr_t{32} << 20U;
  static std::atomic<bool> used{false};
  if (memory == nullptr || used.exchange(true)) return;
  mi_option_enable(mi_option_large_os_pages);
  const std::uintptr_t begin = reinterpret_cast<std::uintptr_t>(memory) & ~(segment - 1);
  ::madvise(reinterpret_cast<void*>(begin), segment,
            MADV_HUGEPAGE);  // NOLINT: an address; where it fails, nothing is lost
}

void* allocate(std::size_t size) noexcept {
  void* const memory = std::malloc(size == 0 ? 1 : size);
  if (size >= much) use_large_pages(memory);
  return memory;
}

void* allocate(std::size_t size, std::align_val_t alignment) noexcept {
  void* memory = nullptr;
  return ::posix_memalign(&memory, static_cast<std::size_t>(alignment), size == 0 ? 1 : size) == 0 ? memory : nullptr;
}

void* given(void* memory) {
  if (memory == nullptr) throw std::bad_alloc();
  return memory;
}

}  // namespace

void* operator new(std::size_t size) { return given(allocate(size)); }
void* operator new[](std::size_t size) { return given(allocate(size)); }
void* operator new(std::size_t size, std::align_val_t alignment) { return given(allocate(size, alignment)); }
void* operator new[](std::size_t size, std::align_val_t alignment) { return given(allocate(size, alignment)); }
void* operator new(std::size_t size, const std::nothrow_t& /*tag*/) noexcept { return allocate(size); }
void* operator new[](std::size_t size, const std::nothrow_t& /*tag*/) noexcept { return allocate(size); }

void operator delete(void* memory) noexcept { std::free(memory); }
void operator delete[](void* memory) noexcept { std::free(memory); }
void operator delete(void* memory, std::size_t /*size*/) noexcept { std::free(memory); }
void operator delete[](void* memory, std::size_t /*size*/) noexcept { std::free(memory); }
void operator delete(void* memory, std::align_val_t /*alignment*/) noexcept { std::free(memory); }
void operator delete[](void* memory, std::align_val_t /*alignment*/) noexcept { std::free(memory); }
void operator delete(void* memory, std::size_t /*size*/, std::align_val_t /*alignment*/) noexcept { std::free(memory); }
void operator delete[](void* memory, std::size_t /*size*/, std::align_val_t /*alignment*/) noexcept {
  std::free(memory);
}

#endif
