#include "settings.h"

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <map>
#include <sstream>

namespace {

constexpr size_t KIB = 1024;
constexpr size_t MIB = 1024 * KIB;
constexpr size_t GIB = 1024 * MIB;

std::string variable(const char* name, const std::string& otherwise) {
    const char* value = getenv(name);
    return value == nullptr ? otherwise : value;
}

bool is_number(const std::string& text, size_t max_digits) {
    return !text.empty() && text.size() <= max_digits && text.find_first_not_of("0123456789") == std::string::npos;
}

size_t read_bytes(const char* name, size_t otherwise) {
    const std::string mib = variable(name, std::to_string(otherwise / MIB));
    if (!is_number(mib, 7)) {
        stop_process(name + ("=" + mib) + " is invalid: give a number of MiB, such as 24576");
    }
    return std::stoul(mib) * MIB;
}

Card read_card() {
    const std::map<std::string, Card> cards = {
        {"t4", {75, 40, 64 * KIB, 15 * GIB}},     {"a100", {80, 108, 163 * KIB, 80 * GIB}},
        {"4090", {89, 128, 99 * KIB, 24 * GIB}},  {"h800", {90, 132, 227 * KIB, 80 * GIB}},
        {"5090", {120, 170, 99 * KIB, 32 * GIB}}, {"v100", {70, 80, 96 * KIB, 16 * GIB}},
    };
    const std::string name = variable("STAND_IN_CARD", "h800");
    if (!cards.contains(name)) {
        stop_process("STAND_IN_CARD=" + name + " is unknown: use v100, t4, a100, 4090, h800 or 5090");
    }
    Card card = cards.at(name);
    card.memory_bytes = read_bytes("STAND_IN_MIB", card.memory_bytes);
    return card;
}

int read_driver_version() {
    const std::string version = variable("STAND_IN_DRIVER", "13.0");
    const size_t dot = version.find('.');
    if (dot == std::string::npos || !is_number(version.substr(0, dot), 2) || !is_number(version.substr(dot + 1), 2)) {
        stop_process("STAND_IN_DRIVER=" + version + " is invalid: give a CUDA version, such as 13.0");
    }
    return 1000 * std::stoi(version) + 10 * std::stoi(version.substr(dot + 1));
}

bool read_computes() {
    const std::string mode = variable("STAND_IN_MODE", "compute");
    if (mode != "compute" && mode != "count") {
        stop_process("STAND_IN_MODE=" + mode + " is unknown: use compute or count");
    }
    return mode == "compute";
}

long read_product_time() {
    const std::string time = variable("STAND_IN_PRODUCT_US", "0");
    if (!is_number(time, 7)) {
        stop_process("STAND_IN_PRODUCT_US=" + time + " is invalid: give a number of microseconds, such as 2000");
    }
    return std::stol(time);
}

bool read_exclusive() {
    const std::string value = variable("STAND_IN_EXCLUSIVE", "0");
    if (value != "0" && (value != "1" || getenv("STAND_IN_FOLDER") == nullptr)) {
        stop_process("STAND_IN_EXCLUSIVE=" + value + " is invalid: give 0, or 1 together with STAND_IN_FOLDER");
    }
    return value == "1";
}

}  // namespace

Settings read_settings() {
    return {read_card(), read_bytes("STAND_IN_USED_MIB", 0), read_driver_version(), read_computes(),
            read_product_time(), read_exclusive()};
}

std::vector<std::string> visible_devices() {
    std::istringstream list(variable("CUDA_VISIBLE_DEVICES", "0"));
    std::vector<std::string> names;
    // CUDA ignores an invalid name, such as -1, and all names after it.
    for (std::string name; std::getline(list, name, ',') && !name.empty() && name[0] != '-';) {
        names.push_back(name);
    }
    return names;
}

size_t foreign_bytes_on(const std::string& device, const Settings& settings) {
    const char* folder = getenv("STAND_IN_FOLDER");
    size_t mib = 0;
    return folder != nullptr && std::ifstream(folder + ("/used-" + device)) >> mib ? mib * MIB : settings.foreign_bytes;
}

void stop_process(const std::string& reason) {
    fprintf(stderr, "stand-in: %s\n", reason.c_str());
    _Exit(2);
}
