//! Sorts the bytes of its input. Traps where they are more than an output holds.
#![no_std]

#[link(wasm_import_module = "court")]
extern "C" {
    fn input_size() -> usize;
    fn input_read(destination: *mut u8, offset: usize, length: usize);
    fn finish(output: *const u8, length: usize) -> !;
}

#[panic_handler]
fn trap(_: &core::panic::PanicInfo) -> ! {
    core::arch::wasm32::unreachable()
}

#[no_mangle]
pub extern "C" fn run() {
    let mut buffer = [0u8; 1024];
    let bytes = &mut buffer[..unsafe { input_size() }];
    unsafe { input_read(bytes.as_mut_ptr(), 0, bytes.len()) };
    bytes.sort_unstable();
    unsafe { finish(bytes.as_ptr(), bytes.len()) }
}
